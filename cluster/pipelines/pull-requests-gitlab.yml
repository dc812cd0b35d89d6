# Keeps a change for each merge request. Copy it into .gitlab-ci.yml (docs/pull-requests.md).
#
# It needs:
#   deploy/countersign/    in the repository: cluster.json, genesis.json and ca.pem of your cluster
#   variable PIPELINE_KEY  of type File: pipeline.key.pem
#   variable GITLAB_TOKEN  masked: a project access token with the scope api
#   URL and COMMIT below   of Countersign
#   a runner that reaches the client ports of the nodes
#
# Anybody who can push a branch can use the key and the token. The key can propose, and activate what people have approved.
settings:
  image: node:22
  timeout: 70m
  rules:
    - if: $CI_PIPELINE_SOURCE == "merge_request_event"
    - if: $CI_PIPELINE_SOURCE == "push" && $CI_COMMIT_BRANCH == $CI_DEFAULT_BRANCH
  before_script:
    - npm install --global 'git+URL#COMMIT'
  script:
    - key=$(mktemp)
    - trap 'rm -f "$key"' EXIT
    # A key file that others can read is refused, and the runner's is one.
    - cat "$PIPELINE_KEY" > "$key"
    - countersign import settings --below /prod/payments --pull-request --wait 1h
      --dir deploy/countersign --as pipeline --key "$key" --yes
