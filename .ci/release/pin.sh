#!/usr/bin/env bash
# Pins the workflows' actions to commits, and the base images to digests, because the owner of a tag
# can move it to other code. Each pin keeps its tag, so a later run moves it to the tag's new target.
# It needs a network, and changes no file unless every look-up succeeds.
#   .ci/release/pin.sh
set -euo pipefail
cd "$(dirname "$0")/../.."
source .ci/release/common.sh

files=(Dockerfile .github/workflows/*.yml)
action_line='^(.*uses: )([[:alnum:]_-][^@ ]*)@([^ ]+)( # ([^ ]+))?$'
# A stage of the Dockerfile and `scratch` have no tag, so they do not match.
image_line='^(FROM |# syntax=| +image: )([^ :@]+:[^ @]+)(@sha256:[0-9a-f]+)?(.*)$'

find_commit() { # action, tag
  local repository
  repository=$(cut -d/ -f1,2 <<<"$1")
  # An annotated tag has a second line, which names its commit.
  GIT_TERMINAL_PROMPT=0 git ls-remote "https://github.com/$repository" "refs/tags/$2" "refs/tags/$2^{}" |
    tail -n 1 | cut -f1 | grep -xE '[0-9a-f]{40}'
}

fail_look_up() {
  echo "cannot look up $1, so nothing was changed" >&2
  exit 1
}

pin_line() {
  local parts tag pin
  if [[ $1 =~ $action_line ]]; then
    parts=("${BASH_REMATCH[@]}")
    tag=${parts[5]:-${parts[3]}}
    pin=$(find_commit "${parts[2]}" "$tag") || fail_look_up "${parts[2]}@$tag"
    echo "${parts[1]}${parts[2]}@$pin # $tag"
  elif [[ $1 =~ $image_line ]]; then
    parts=("${BASH_REMATCH[@]}")
    # This is the digest of the index, so it serves every architecture.
    pin=$(crane digest "${parts[2]}" | grep -xE 'sha256:[0-9a-f]{64}') || fail_look_up "${parts[2]}"
    echo "${parts[1]}${parts[2]}@$pin${parts[4]}"
  else
    printf '%s\n' "$1"
  fi
}

command -v crane >/dev/null || tests/tools/install.sh release
for file in "${files[@]}"; do
  while IFS= read -r line; do pin_line "$line"; done <"$file" >"$scratch/${file##*/}"
done
for file in "${files[@]}"; do
  cat "$scratch/${file##*/}" >"$file"
done
git diff --stat -- "${files[@]}"
