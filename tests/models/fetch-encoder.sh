#!/usr/bin/env bash
# Downloads an embedding model from Hugging Face, unless it is there already. Prints its folder.
#   tests/models/fetch-encoder.sh OWNER/NAME
set -euo pipefail
cd "$(dirname "$0")/../.."

tests/tools/install.sh models
folder=$PWD/target/tools/models/encoders/${1#*/}
url=${HF_ENDPOINT:-https://huggingface.co}/$1/resolve/main
mkdir -p "${folder%/*}"
exec 9>"$folder.lock" && flock 9
if [ ! -e "$folder" ]; then
  for file in model.safetensors {config,tokenizer,tokenizer_config,modules,sentence_bert_config,1_Pooling/config}.json; do
    curl -fsSL --create-dirs -o "$folder.part/$file" "$url/$file"
  done
  # Not every model has this file.
  curl -fsL --output-dir "$folder.part" -O "$url/config_sentence_transformers.json" || true
  mv "$folder.part" "$folder"
fi
echo "$folder"
