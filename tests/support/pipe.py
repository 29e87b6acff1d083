"""A pipe for the stderr of a program, whose reader stalls."""
import contextlib
import os


class Pipe:
    """Give `write_fd` to the program. Call close() at the end."""

    def __init__(self) -> None:
        self._read_fd, self.write_fd = os.pipe()
        os.set_blocking(self._read_fd, False)
        self.text = ""  # all that was read, without the filling

    def close(self) -> None:
        os.close(self._read_fd)
        os.close(self.write_fd)

    def fill(self) -> None:
        fd = os.open(f"/proc/self/fd/{self.write_fd}", os.O_WRONLY | os.O_NONBLOCK)  # the program's descriptor must still block
        with contextlib.suppress(BlockingIOError):
            while True:
                os.write(fd, bytes(4096))
        os.close(fd)

    def read(self, size: int = 1 << 20) -> str:
        """Takes what is there, up to `size` bytes. Returns `text`."""
        with contextlib.suppress(BlockingIOError):
            self.text += os.read(self._read_fd, size).replace(b"\0", b"").decode(errors="replace")
        return self.text
