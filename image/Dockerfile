# The image of the node, the agent and the controller. Make it with image/build.
#
# BUILD_IMAGE needs a shell and Java. If it has jlink, the runtime includes only the modules in use.
# RUN_IMAGE needs the C library that Java was linked with and nothing else: no shell, no package manager.
ARG BUILD_IMAGE=eclipse-temurin:25-jdk
ARG RUN_IMAGE=debian:12-slim

FROM ${BUILD_IMAGE} AS runtime
COPY image/make-runtime /make-runtime
RUN ["/bin/sh", "/make-runtime", "/opt/phial/java"]
COPY image/share-classes lib/phial-agent.jar /
RUN ["/bin/sh", "/share-classes", "/opt/phial/java", "/phial-agent.jar"]
RUN mkdir /empty

FROM ${RUN_IMAGE}
COPY --from=runtime /opt/phial/java /opt/phial/java
COPY lib/phial.jar lib/phial-agent.jar lib/phial-controller.jar /opt/phial/
COPY image/node.jvm image/agent.jvm image/controller.jvm /opt/phial/
# A new volume on /var/lib/phial takes its owner from this directory.
COPY --from=runtime --chown=1000:1000 /empty /var/lib/phial
ENV PATH=/opt/phial/java/bin:/usr/bin:/bin JAVA_HOME=/opt/phial/java LANG=C.UTF-8 STATE_DIRECTORY=/var/lib/phial
VOLUME /var/lib/phial
USER 1000:1000
WORKDIR /opt/phial
LABEL org.opencontainers.image.title="phial" \
      org.opencontainers.image.description="A distributed failure detector: node, agent and controller." \
      org.opencontainers.image.licenses="Apache-2.0"
# Java is process 1, so SIGTERM reaches it. The agent: ["java","@/opt/phial/agent.jvm","-jar","/opt/phial/phial-agent.jar"].
ENTRYPOINT ["java", "@/opt/phial/node.jvm", "-jar", "/opt/phial/phial.jar"]
CMD ["node"]
