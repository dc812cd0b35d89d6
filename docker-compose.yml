# Three nodes of the example cluster. `init` writes the volume of each node once; the nodes wait for
# it. All private keys of the example people are in the volume `operator`, so this is not for
# production. For a real cluster see docs/operating/founding.md.
#
#   docker compose up -d
#   docker compose run --rm operator propose --as alice --set /prod/payments/timeout_ms=2500 \
#     --reason "Raise the payment timeout" --yes
x-image: &image
  image: countersign
  build:
    context: .
    dockerfile: cluster/Dockerfile

x-node: &node
  <<: *image
  restart: unless-stopped
  # A clean stop hands leadership over and syncs the stores.
  stop_grace_period: 20s
  depends_on:
    init:
      condition: service_completed_successfully
  healthcheck:
    test: ['CMD', 'node', 'dist/cluster/health.js', 'http://127.0.0.1:7300/readyz']
    interval: 5s
    timeout: 3s
    retries: 3
    start_period: 20s

services:
  init:
    <<: *image
    command:
      - init
      - --example
      - --if-missing
      - --dir=/var/lib/countersign/operator/cluster
      - --listen=0.0.0.0
      - --also-name=localhost
      - --also-name=127.0.0.1
      - --node=node-1=node-1:7100:7200:7300
      - --node=node-2=node-2:7100:7200:7300
      - --node=node-3=node-3:7100:7200:7300
      - --place=node-1=/var/lib/countersign/node-1/node
      - --place=node-2=/var/lib/countersign/node-2/node
      - --place=node-3=/var/lib/countersign/node-3/node
    volumes:
      - operator:/var/lib/countersign/operator
      - node-1:/var/lib/countersign/node-1
      - node-2:/var/lib/countersign/node-2
      - node-3:/var/lib/countersign/node-3

  node-1:
    <<: *node
    command: ['node', '--config', '/var/lib/countersign/node-1/node/node.json']
    volumes:
      - node-1:/var/lib/countersign/node-1
    ports:
      - '127.0.0.1:7201:7200'
      - '127.0.0.1:7301:7300'

  node-2:
    <<: *node
    command: ['node', '--config', '/var/lib/countersign/node-2/node/node.json']
    volumes:
      - node-2:/var/lib/countersign/node-2
    ports:
      - '127.0.0.1:7202:7200'
      - '127.0.0.1:7302:7300'

  node-3:
    <<: *node
    command: ['node', '--config', '/var/lib/countersign/node-3/node/node.json']
    volumes:
      - node-3:/var/lib/countersign/node-3
    ports:
      - '127.0.0.1:7203:7200'
      - '127.0.0.1:7303:7300'

  # The command line of an operator: `docker compose run --rm operator changes`.
  operator:
    <<: *image
    profiles: ['operator']
    environment:
      COUNTERSIGN_DIR: /var/lib/countersign/operator/cluster
    volumes:
      - operator:/var/lib/countersign/operator

volumes:
  operator:
  node-1:
  node-2:
  node-3:
