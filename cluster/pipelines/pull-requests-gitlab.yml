# Keeps a change for each merge request. Copy it into .gitlab-ci.yml (docs/guides/pull-requests.md).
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
  image: node:24
  timeout: 70m
  variables:
    GIT_DEPTH: '0'
  rules:
    # A stacked merge request has another target.
    - if: $CI_MERGE_REQUEST_TARGET_BRANCH_NAME == $CI_DEFAULT_BRANCH
    - if: $CI_COMMIT_BRANCH == $CI_DEFAULT_BRANCH
  before_script:
    # Without merged results, GitLab checks out the head of the branch, which would undo what was merged since it began.
    # On the default branch, the newest files cover every merge so far.
    - |
      git fetch origin "$CI_DEFAULT_BRANCH"
      if [ "$CI_MERGE_REQUEST_EVENT_TYPE" = detached ]; then
        git -c user.name=pipeline -c user.email=pipeline@localhost merge --no-commit --no-ff FETCH_HEAD
      elif [ -n "$CI_COMMIT_BRANCH" ]; then
        git checkout --detach FETCH_HEAD
        CI_COMMIT_SHA=$(git rev-parse HEAD)
      fi
    - npm install --global --allow-git=all 'git+URL#COMMIT'
  script:
    - key=$(mktemp)
    - trap 'rm -f "$key"' EXIT
    # A key file that others can read is refused, and the runner's is one.
    - cat "$PIPELINE_KEY" > "$key"
    - countersign import settings --below /prod/payments --pull-request --wait 1h
      --dir deploy/countersign --as pipeline --key "$key" --yes
