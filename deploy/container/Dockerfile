# From the repository's root: docker build -f deploy/container/Dockerfile -t troupe .
# Not the slim variant, which may drop files under /usr/share/doc: the licence notices come from there.
FROM debian:12 AS build
WORKDIR /src
COPY deploy/build deploy/dependencies deploy/packages.txt deploy/
RUN deploy/build --with image --install-only
COPY . .
# The default is as many compilers as the CPU and memory limits allow.
ARG JOBS
RUN deploy/build troupe
RUN deploy/container/rootfs build/deploy/agent/troupe /tmp && mkdir /rootfs && tar --numeric-owner -xpf /tmp/rootfs.tar -C /rootfs

# For other distributions: docker build -f deploy/container/Dockerfile --target tarball --output . .
FROM build AS pack
RUN mkdir /out && deploy/tarball build/deploy/agent/troupe /out
FROM scratch AS tarball
COPY --from=pack /out/ /

# deploy/image reads the stages below too: keep each instruction on one line, and commands in JSON form.
FROM scratch AS unprivileged
COPY --from=build /rootfs/ /
ENV PATH=/usr/local/bin:/usr/bin
ENV SSL_CERT_FILE=/etc/ssl/certs/ca-certificates.crt
USER 65532:65532
EXPOSE 8300/tcp 8301/tcp 8301/udp 8302/tcp 8302/udp 8500/tcp 8600/tcp 8600/udp
VOLUME /consul/data /var/lib/troupe
HEALTHCHECK --interval=10s --timeout=15s --start-period=60s --retries=3 CMD ["/usr/local/bin/troupe-healthcheck"]
ENTRYPOINT ["/usr/local/bin/docker-entrypoint.sh"]
CMD ["agent", "-config-dir=/etc/troupe", "-client=0.0.0.0"]

# Starts as Consul's image does. Not the default, since a start as root fails with --cap-drop=ALL or runAsNonRoot.
FROM unprivileged AS consul
USER 0:0
CMD ["agent", "-dev", "-client=0.0.0.0"]

# The last stage is the default target.
FROM unprivileged
