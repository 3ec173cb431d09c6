# A cluster in containers, to try it out: trial-cluster.md has the commands. The secrets in this
# file are public: never use them elsewhere.

name: frontdesk-cluster

x-frontdesk: &frontdesk
  image: frontdesk:local
  restart: unless-stopped
  volumes: ["certificates:/certificates:ro"]
  environment:
    FRONTDESK_POSTGRES__URL: postgresql://frontdesk:local-only@postgres/frontdesk
    FRONTDESK_ENCRYPTION__SECRET: local-only-local-only-local-only
    FRONTDESK_REDIS__HOST: redis
    # Metrics and health checks, for other containers only.
    FRONTDESK_CLUSTER__HEALTH_LISTEN: 0.0.0.0:9090
    FRONTDESK_GATEWAY__TOKEN_KEYS: '[{kid="local",secret="bG9jYWwtb25seS1sb2NhbC1vbmx5LWxvY2FsLW9ubHk="}]'
    FRONTDESK_CLUSTER__TLS: '{cert="/certificates/cert.pem",key="/certificates/key.pem",ca="/certificates/ca.pem"}'
    FRONTDESK_CLUSTER__VOTERS: >-
      [{id=1,name="presence-1",address="presence-1:7100"},
      {id=2,name="presence-2",address="presence-2:7100"},
      {id=3,name="presence-3",address="presence-3:7100"}]
  depends_on:
    certificates: { condition: service_completed_successfully }
    postgres: { condition: service_healthy }
    redis: { condition: service_healthy }

services:
  certificates:
    build: ../../..
    image: frontdesk:local
    command: [cluster, certificates, /data]
    # The image has this folder, so the volume gets the right owner.
    volumes: ["certificates:/data"]

  postgres:
    image: postgres:16
    environment: { POSTGRES_USER: frontdesk, POSTGRES_PASSWORD: local-only }
    volumes: ["postgres:/var/lib/postgresql/data"]
    healthcheck: { test: ["CMD", "pg_isready", "-U", "frontdesk"], interval: 1s, retries: 60 }

  redis:
    image: redis:7
    command: ["redis-server", "--save", "", "--appendonly", "no"]
    healthcheck: { test: ["CMD", "redis-cli", "ping"], interval: 1s, retries: 60 }

  presence-1: { <<: *frontdesk, command: [presence, --name, presence-1, --internal-listen, "0.0.0.0:7100", --advertise, "presence-1:7100", --data, /data], volumes: ["certificates:/certificates:ro", "presence-1:/data"] }
  presence-2: { <<: *frontdesk, command: [presence, --name, presence-2, --internal-listen, "0.0.0.0:7100", --advertise, "presence-2:7100", --data, /data], volumes: ["certificates:/certificates:ro", "presence-2:/data"] }
  presence-3: { <<: *frontdesk, command: [presence, --name, presence-3, --internal-listen, "0.0.0.0:7100", --advertise, "presence-3:7100", --data, /data], volumes: ["certificates:/certificates:ro", "presence-3:/data"] }
  sessions-1: { <<: *frontdesk, command: [sessions, --name, sessions-1, --internal-listen, "0.0.0.0:7100", --advertise, "sessions-1:7100"] }
  sessions-2: { <<: *frontdesk, command: [sessions, --name, sessions-2, --internal-listen, "0.0.0.0:7100", --advertise, "sessions-2:7100"] }
  queueing-1: { <<: *frontdesk, command: [queueing, --name, queueing-1, --internal-listen, "0.0.0.0:7100", --advertise, "queueing-1:7100"] }
  queueing-2: { <<: *frontdesk, command: [queueing, --name, queueing-2, --internal-listen, "0.0.0.0:7100", --advertise, "queueing-2:7100"] }
  routing-1: { <<: *frontdesk, command: [routing, --name, routing-1, --internal-listen, "0.0.0.0:7100", --advertise, "routing-1:7100"] }
  routing-2: { <<: *frontdesk, command: [routing, --name, routing-2, --internal-listen, "0.0.0.0:7100", --advertise, "routing-2:7100"] }
  desk-1: { <<: *frontdesk, command: [desk, --name, desk-1, --internal-listen, "0.0.0.0:7100", --advertise, "desk-1:7100"] }
  courier-1: { <<: *frontdesk, command: [courier, --name, courier-1, --internal-listen, "0.0.0.0:7100", --advertise, "courier-1:7100"] }
  assistant-1: { <<: *frontdesk, command: [assistant, --name, assistant-1, --internal-listen, "0.0.0.0:7100", --advertise, "assistant-1:7100"] }
  gateway-1: { <<: *frontdesk, command: [gateway, --name, gateway-1, --internal-listen, "0.0.0.0:7100", --advertise, "gateway-1:7100", --listen, "0.0.0.0:8080"], ports: ["127.0.0.1:8080:8080"] }
  gateway-2: { <<: *frontdesk, command: [gateway, --name, gateway-2, --internal-listen, "0.0.0.0:7100", --advertise, "gateway-2:7100", --listen, "0.0.0.0:8080"], ports: ["127.0.0.1:8081:8080"] }

  demo:
    <<: *frontdesk
    profiles: [demo]
    restart: "no"
    command: [cluster, demo, --reset-passwords]

volumes:
  certificates:
  postgres:
  presence-1:
  presence-2:
  presence-3:
