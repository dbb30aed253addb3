FROM scratch
COPY busybox /bin/busybox
COPY bin /bin
ARG COLOUR
ENV BUILT=$COLOUR
WORKDIR /www
COPY app.env index.html
HEALTHCHECK --interval=1s CMD wget -qO- http://127.0.0.1
ENTRYPOINT ["httpd"]
CMD ["-f", "-v"]
