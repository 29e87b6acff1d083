# docker build -t reports-service:1.0 .      with the packages of Leasehold (make package) in the folder packages/
FROM debian:12-slim AS build
WORKDIR /src
COPY . /src
# Debian 12's own gcc and CMake are too old.
RUN apt-get -q update && apt-get -q install -y --no-install-recommends clang-22 python3-pip make pkg-config libmicrohttpd-dev ./packages/*.deb
RUN pip install --break-system-packages 'cmake>=4.4'
RUN CC=clang-22 cmake -S . -B build && cmake --build build && ctest --test-dir build --output-on-failure

FROM debian:12-slim AS service
COPY --from=build /src /src
RUN apt-get -q update && apt-get -q install -y --no-install-recommends libmicrohttpd12 /src/packages/libleasehold0_*.deb && cp /src/build/reports-service /usr/local/bin/ && rm -rf /src /var/lib/apt/lists
USER 65532:65532
ENTRYPOINT ["reports-service"]
