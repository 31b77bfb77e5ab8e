# A node in a container. From the top folder of the repository:
#
#     docker build -f docker/Dockerfile -t firn .
#
# docs/containers.md says how to run it.
ARG BASE=docker.io/library/debian:trixie-slim

FROM $BASE AS build
WORKDIR /src
COPY scripts/install-deps scripts/
RUN scripts/install-deps build
RUN apt-get install -q -y --no-install-recommends ca-certificates
COPY . .
RUN scripts/build run && DESTDIR=/out cmake --install build/run --prefix /usr --strip
# The packages whose libraries the programs load. dpkg lists some libraries in /lib and
# others in /usr/lib, so the patterns match both. A pipe would hide a failed lookup.
RUN ldd /out/usr/bin/* >/libraries && \
    awk '$2 == "=>" { sub("^/usr", "", $3); print "*" $3 }' /libraries >/patterns && \
    xargs dpkg-query --search </patterns >/owners && \
    awk -F: '!/^diversion / && !seen[$1]++ { print $1 }' /owners >/packages

FROM $BASE
COPY --from=build /packages /packages
# Of the documentation only the licences, as in the base image.
RUN apt-get update -q && \
    xargs apt-get install -q -y --no-install-recommends \
        -o 'Dpkg::Options::=--path-exclude=/usr/share/doc/*/[!c]*' \
        -o 'Dpkg::Options::=--path-exclude=/usr/share/doc/*/changelog*' \
        -o 'Dpkg::Options::=--path-exclude=/usr/share/man/*' \
        -o 'Dpkg::Options::=--path-exclude=/usr/share/locale/*' </packages && \
    rm -rf /packages /var/lib/apt/lists/* /var/cache/apt/* /var/cache/debconf/*-old \
        /var/lib/dpkg/*-old /var/log/*
# For imports from https URLs. The package would bring OpenSSL with it.
COPY --from=build /etc/ssl/certs/ca-certificates.crt /etc/ssl/certs/
COPY --from=build /out/usr/bin /usr/bin

# Group 0 owns the data, so that any user id works: Docker gives this group to one
# that has no name, as OpenShift does.
RUN useradd --no-log-init --uid 8421 --gid 0 --home-dir /var/lib/firn firn && \
    install -d -o firn -g 0 -m 770 /var/lib/firn
USER 8421:0
# The build fails if a program cannot start.
RUN firnd --version && firn --version
VOLUME /var/lib/firn

# There is no avahi-daemon here. HTTP is for this container only, until
# http.listen and http.insecure say otherwise.
ENV FIRN_DATA_DIR=/var/lib/firn \
    FIRN_DISCOVERY_MDNS_ENABLED=false
EXPOSE 8420/tcp 8421/udp 8421/tcp
# A node with an invitation is ready once it has joined, so `compose up --wait` includes the join.
HEALTHCHECK --interval=30s --timeout=10s --start-period=60s CMD ["firn", "status", "--ready"]
CMD ["firnd"]
