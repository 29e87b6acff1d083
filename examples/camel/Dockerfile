# mvn package && docker build --build-arg LEASEHOLD=YOUR-REGISTRY/leasehold:0.1.16 -t shop:1.0 .
ARG LEASEHOLD=leasehold:0.1.16
FROM $LEASEHOLD AS leasehold

FROM eclipse-temurin:25-jre
COPY --from=leasehold /leasehold /usr/local/bin/leasehold
COPY target/lib /app/lib
COPY target/shop.jar /app/
USER 65532:65532
CMD ["leasehold", "run", "shop", "--warm", "--warm-announces", "--", "java", "-jar", "/app/shop.jar"]
