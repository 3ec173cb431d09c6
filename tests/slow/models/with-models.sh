#!/usr/bin/env bash
# Runs a command while llama-server serves two small models. The command finds them at $CHAT_URL and
# $EMBEDDINGS_URL. The first run downloads 3.9 GB from Hugging Face.
#   tests/slow/models/with-models.sh COMMAND…
set -euo pipefail
cd "$(dirname "$0")/../../.."

tests/tools/install.sh models
folder=$(realpath target/tools/models)/llama
PATH=$PATH:$folder/programs/bin
mkdir -p "$folder"
if ! command -v llama-server >/dev/null; then
  command -v micromamba >/dev/null || { echo "install llama.cpp or micromamba first" >&2 && exit 1; }
  micromamba create -qy -p "$folder/programs" -c conda-forge llama.cpp
fi

serve() { # variable, model, arguments of llama-server…
  local file=$folder/${2#*/} port
  if [ ! -e "$file.gguf" ]; then
    tests/tools/install.sh gguf
    curl -fsSL --create-dirs -o "$file/#1" \
      "https://huggingface.co/$2/resolve/main/{config.json,tokenizer.json,tokenizer_config.json,model.safetensors}"
    PYTHONPATH=target/tools/gguf python3 -B tests/slow/models/to_gguf.py "$file" "$file/model.gguf"
    mv "$file/model.gguf" "$file.gguf" && rm -r "$file"
  fi
  port=$(python3 -c 'import socket; print(socket.create_server(("127.0.0.1", 0)).getsockname()[1])')
  # On a busy machine, several threads mostly wait for each other.
  llama-server -m "$file.gguf" --host 127.0.0.1 --port "$port" --threads 1 "${@:3}" &>"$file.log" &
  curl -fs --retry 120 --retry-delay 1 --retry-all-errors -o /dev/null "http://127.0.0.1:$port/health" ||
    { tail "$file.log" >&2 && exit 1; }
  export "$1=http://127.0.0.1:$port/v1"
}

trap 'jobs -p | xargs -r kill' EXIT
serve CHAT_URL HuggingFaceTB/SmolLM2-1.7B-Instruct --ctx-size 4096
serve EMBEDDINGS_URL sentence-transformers/paraphrase-multilingual-MiniLM-L12-v2 --embeddings
"$@"
