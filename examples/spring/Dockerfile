# mvn package && docker build --build-arg LEASEHOLD=YOUR-REGISTRY/leasehold:0.1.16 -t shop:1.1 .
ARG LEASEHOLD=leasehold:0.1.16
FROM $LEASEHOLD AS leasehold

FROM eclipse-temurin:25-jre
COPY --from=leasehold /leasehold /usr/local/bin/leasehold
COPY target/shop.jar /app/
USER 65532:65532
# The command in deployment.yaml replaces this one. Without Leasehold, the application refuses to start.
CMD ["java", "-jar", "/app/shop.jar"]
