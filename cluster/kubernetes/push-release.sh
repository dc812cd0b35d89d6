#!/bin/sh
# The reload command of a file agent whose release Argo CD or Flux applies (docs/guides/releases.md).
# It makes FOLDER on BRANCH hold only the release, and names the files that it changes or removes.
# FOLDER lies in a clone that only this agent uses. If somebody else pushes first, the agent runs this again.
set -eu
cd "${1:?usage: push-release.sh FOLDER BRANCH}"
branch=${2:?usage: push-release.sh FOLDER BRANCH}
if [ -z "$(git rev-parse --show-prefix)" ]; then
  echo "$1 must be a folder inside a clone. Give the release a folder of its own." >&2
  exit 2
fi
# With no file, the engine would prune everything. A second one came with the clone, and nobody has approved it.
if [ "$(find . ! -type d ! -name .gitkeep | wc -l)" -ne 1 ]; then
  echo "$1 must hold the file of release.to and no other. Give the release a folder of its own." >&2
  exit 2
fi
# The commit is made in an index of its own and on no branch, so no lock that a killed git has left can stop it.
work=$(mktemp -d "$(git rev-parse --absolute-git-dir)/push-release.XXXXXX")
trap 'rm -rf "$work"' EXIT
trap 'exit 1' INT TERM
export GIT_INDEX_FILE="$work/index"
parent=
branches=$(git ls-remote --heads origin)
# An empty repository gets its first commit. In any other, a missing branch is a mistake.
if [ -n "$branches" ]; then
  git fetch --quiet --refmap= origin "refs/heads/$branch"
  parent=$(git rev-parse FETCH_HEAD)
  # Nothing is checked out, so nothing from the repository reaches the agent's files.
  git read-tree "$parent"
fi
before=$(git write-tree)
git add --all --force .
after=$(git write-tree)
[ "$before" != "$after" ] || exit 0
sign=--no-gpg-sign
[ "$(git config --bool commit.gpgSign)" != true ] || sign=-S
commit=$(git -c user.name=countersign -c user.email=agent@countersign.invalid \
  commit-tree "$sign" ${parent:+-p "$parent"} -m 'Write the approved release' "$after")
git push --quiet origin "$commit:refs/heads/$branch"
git diff --name-only --no-renames --diff-filter=d "$before" "$after" | sed 's/^/wrote /'
git diff --name-only --no-renames --diff-filter=D "$before" "$after" | sed 's/^/removed /'
# This only serves people who look into the clone, so a lock may stop it.
unset GIT_INDEX_FILE
git reset --quiet "$commit" 2>/dev/null || true
