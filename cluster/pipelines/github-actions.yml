# A deployment that waits for its approvals. Copy it to .github/workflows/deploy.yml (docs/guides/deployments.md).
# To go through staging first, add a gate with --for staging/payments --then prod/payments (docs/guides/deployments.md#from-staging-to-production).
# To deploy a file instead of an image, add --name payments to every gate. Without it, an older job can deploy over a newer one.
#
# It needs:
#   deploy/countersign/    in the repository: cluster.json, genesis.json and ca.pem of your cluster
#   secret PIPELINE_KEY    the text of pipeline.key.pem
#   variable INSTALL_FROM  git+URL#COMMIT of Countersign
#   a runner that reaches the client ports of the nodes
#
# A manual run can choose any branch, with its own copy of this file and of genesis.json. So keep the secrets of
# deploy.sh in the environment "production", and let only protected branches deploy to it.
name: Deploy

on:
  workflow_dispatch:
    inputs:
      image:
        description: The image with its digest, NAME@sha256:...
        required: true
      reason:
        description: For the approvers
      again:
        description: Only to ask again after a rejection. The id of the rejected change

permissions:
  contents: read

jobs:
  deploy:
    runs-on: ubuntu-latest
    environment: production
    timeout-minutes: 70
    env:
      IMAGE: ${{ inputs.image }}
    steps:
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0 # so that the gate can list the commits for the approvers
      - uses: actions/setup-node@v7
        with:
          node-version: 24
          package-manager-cache: false # this job has a key, and needs none of your packages
      - name: Install Countersign
        env:
          INSTALL_FROM: ${{ vars.INSTALL_FROM }}
        run: |
          npm install --global --allow-git=all "$INSTALL_FROM"
          countersign version
      - name: Wait for the approvals
        env:
          PIPELINE_KEY: ${{ secrets.PIPELINE_KEY }}
          REASON: ${{ inputs.reason }}
          AGAIN: ${{ inputs.again }}
        run: |
          key=$(mktemp)
          trap 'rm -f "$key"' EXIT
          printf '%s\n' "$PIPELINE_KEY" > "$key"
          # With = and --, no input can be read as an option.
          countersign gate --dir deploy/countersign --for prod/payments --as pipeline --key "$key" \
            --wait 1h --reason="$REASON" --again="$AGAIN" -- "$IMAGE"
      - uses: actions/upload-artifact@v7
        with:
          name: receipt-${{ github.run_attempt }}
          path: countersign-receipt.json
      - name: Deploy
        run: ./deploy.sh "$IMAGE"
