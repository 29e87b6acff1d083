"""Makes a test of each story of life.py. The selected stories are played together on one node, and each test reports one result."""
import defaults
import life
import pytest
from interop.realserver import REPOSITORY
from node import Node
from story import Played
from support import BUILD


def seconds(text: str) -> float:
    if not text.endswith(("s", "m")):
        raise ValueError(text)
    return float(text[:-1]) * {"s": 1, "m": 60}[text[-1]]


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addoption("--only", default="", help="how the names of the stories begin, as sidecar,chart_life,outlive")
    parser.addoption("--outage", default=f"{defaults.OUTAGE_S}s", type=seconds, help="for --only=outlive, as 30m (%(default)s)")


def pytest_generate_tests(metafunc: pytest.Metafunc) -> None:
    names, beginnings = life.all_stories(), tuple(metafunc.config.option.only.split(","))
    for word in beginnings:
        if not any(name.startswith(word) for name in names):
            pytest.fail(f"there is no story {word}; choose from: {', '.join(names)}", pytrace=False)
    metafunc.parametrize("name", [name for name in names if name.startswith(beginnings)])


@pytest.fixture(scope="session")
def played(request: pytest.FixtureRequest) -> dict[str, Played]:
    chosen = {item.callspec.params["name"] for item in request.session.items}
    with Node(BUILD, REPOSITORY / "build/static/leasehold") as node:
        stories = [Played(node, name, story) for name, story in life.all_stories().items() if name in chosen]
        life.play(node, stories, request.config.option.outage)
    return {story.name: story for story in stories}
