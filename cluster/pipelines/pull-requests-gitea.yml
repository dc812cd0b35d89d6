# Keeps a change for each pull request. Copy it to .gitea/workflows/settings.yml (docs/guides/pull-requests.md).
#
# It needs:
#   deploy/countersign/    in the repository: cluster.json, genesis.json and ca.pem of your cluster
#   secret PIPELINE_KEY    the text of pipeline.key.pem
#   secret FORGE_TOKEN     a token with write:repository and write:issue, of an account that may write
#   variable INSTALL_FROM  git+URL#COMMIT of Countersign
#   a runner that reaches the client ports of the nodes
#
# Anybody who can push a branch can use the key. It can propose, and activate what people have approved.
name: Settings

on:
  pull_request:
    # A stacked pull request has another base. `edited` starts its job when that becomes main.
    branches: [main]
    types: [opened, synchronize, reopened, edited, closed]
  push:
    branches: [main]
  workflow_dispatch:

jobs:
  import:
    # A merge is handled by its push, which has the merged files.
    if: ${{ !github.event.pull_request.merged }}
    runs-on: ubuntu-latest
    timeout-minutes: 70
    steps:
      - uses: actions/checkout@v4
        with:
          # The newest files of main cover every merge so far. The branch of a closed pull request may be gone.
          ref: ${{ (github.ref == 'refs/heads/main' || github.event.pull_request.state == 'closed') && 'main' || '' }}
          fetch-depth: 0
      # Gitea checks out the head of the branch, which would undo what was merged since it began.
      - name: Merge main
        if: ${{ github.event.pull_request.state == 'open' }}
        run: git -c user.name=pipeline -c user.email=pipeline@localhost merge --no-commit --no-ff origin/main
      - uses: actions/setup-node@v4
        with:
          node-version: 24
      - name: Install Countersign
        env:
          INSTALL_FROM: ${{ vars.INSTALL_FROM }}
        run: npm install --global --allow-git=all "$INSTALL_FROM"
      - name: Import
        env:
          PIPELINE_KEY: ${{ secrets.PIPELINE_KEY }}
          GITEA_TOKEN: ${{ secrets.FORGE_TOKEN }}
        run: |
          key=$(mktemp)
          trap 'rm -f "$key"' EXIT
          printf '%s\n' "$PIPELINE_KEY" > "$key"
          GITHUB_SHA=$(git rev-parse HEAD)
          countersign import settings --below /prod/payments --pull-request --wait 1h \
            --dir deploy/countersign --as pipeline --key "$key" --yes
