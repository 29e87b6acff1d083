# Images of Leasehold. `make package-test` runs these lines without a container engine; keep to FROM, WORKDIR, COPY, RUN, LABEL, USER,
# ENTRYPOINT.
#
#   docker build --target image -t leasehold .       the image of a release: the static binary, its licences, and its libraries for scanners
#   docker build --target static --output . .        the static binary, alone
#   docker build --target debian -t leasehold .      Debian with the packages: to build upon

FROM debian:12-slim AS build
WORKDIR /src
RUN apt-get -q update && apt-get -q install -y --no-install-recommends make git ca-certificates
COPY . /src
# With the newest OpenSSL and libcurl of Debian, also if packaging/sources.txt still pins older ones.
RUN make update-sources release-native

# `make release` builds this stage, too: see packaging/image.sh.
FROM scratch AS image
COPY --from=build /src/build/static/image /
LABEL org.opencontainers.image.title="Leasehold" \
      org.opencontainers.image.description="Leader election and cluster membership for Kubernetes" \
      org.opencontainers.image.version="0.1.16" \
      org.opencontainers.image.licenses="(Apache-2.0 OR MIT) AND Apache-2.0 AND curl AND LGPL-2.1-or-later AND MIT AND BSD-3-Clause"
USER 65532:65532
ENTRYPOINT ["/leasehold"]

FROM scratch AS static
COPY --from=build /src/build/static/leasehold /leasehold
USER 65532:65532
ENTRYPOINT ["/leasehold"]

# This image stays root's, because an image that builds upon it installs packages, and --run-as needs root. End your own Dockerfile with
# `USER 65532:65532`, unless it uses --run-as.
FROM debian:12-slim AS debian
COPY --from=build /src/build/package /packages
RUN apt-get -q update && apt-get -q install -y --no-install-recommends /packages/leasehold_*.deb && rm -rf /packages /var/lib/apt/lists
ENTRYPOINT ["leasehold"]
