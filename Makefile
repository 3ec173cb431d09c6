# All commands for developers and CI. Only `make fix` changes source files.

SHELL := /bin/bash
.DEFAULT_GOAL := help
WEB := services/web
CLIENT := proto/clients/typescript
RIVALS := loadtest/rivals/node
CENTRIFUGO_VERSION := 6.9.1
NATS_VERSION := 2.15.4
CENTRIFUGO := target/tools/centrifugo-v$(CENTRIFUGO_VERSION)/centrifugo
NATS_SERVER := target/tools/nats-server-v$(NATS_VERSION)/nats-server
PAGES := node_modules/.pages
PAGE_SOURCES := $(shell find $(WEB)/src $(WEB)/public $(WEB)/scripts $(CLIENT)/src $(CLIENT)/scripts \
	services/docs proto/frontdesk/v1 -name generated -prune -o -type f -print 2>/dev/null) \
	$(wildcard $(WEB)/*.json $(CLIENT)/*.json $(CLIENT)/*.yaml)

.PHONY: help run build pages pictures samples json-calls deny lint verify fix test test-all upgrade-test kube-test fuzz soak shift attack bad-day bench microbench click-bench move-bench import-bench assistant-bench rivals rivals-needs clean
.PHONY: dist dist-test dist-lint publish

help: ## List the targets.
	@grep -hE '^[a-z-]+:.*## ' $(MAKEFILE_LIST) | sed -E 's/^([a-z-]+):.*## /  \1\t/' | expand -t 12

run: pages ## Build without optimisation and start a whole Frontdesk on this machine.
	cargo build --profile quick --locked -p frontdesk-node
	@echo "This binary is not optimised. Use make build for the optimised one."
	target/quick/frontdesk dev $(ARGS)

build: pages ## Build the optimised binary with its web pages (target/release/frontdesk).
	cargo build --release --locked -p frontdesk-node

dist: pages ## Build the files of a release into target/packages. BINARIES=FOLDER packs given binaries.
	$(if $(BINARIES),,.ci/release/build.sh)
	.ci/release/pack.sh $(or $(BINARIES),target/static) target/packages

dist-test: ## Test the files that make dist has built. Needs root.
	PACKAGES=$(or $(PACKAGES),target/packages) tests/packages/run.sh

dist-lint: ## Check the workflows and the scripts of a release.
	.ci/release/tools.sh
	target/tools/release/bin/actionlint -shellcheck target/tools/release/bin/shellcheck
	target/tools/release/bin/shellcheck -x .ci/release/{build,image,pack,publish,tools}.sh .ci/release/debian/p*

publish: ## Publish target/packages: make publish TAG=v0.1.0 REGISTRY=images.example/shop
	.ci/release/publish.sh "$$TAG" target/packages

pages: $(PAGES) ## Build the TypeScript client and the web pages that the binary contains.

node_modules/.installed: package.json package-lock.json $(WEB)/package.json $(CLIENT)/package.json
	npm ci --no-audit --no-fund
	@touch $@

$(PAGES): node_modules/.installed $(PAGE_SOURCES)
	npm run build
	@touch $@

pictures: pages ## Make the pictures of the README and the handbook, and the app's icons.
	tests/setup.sh browser
	tests/need.sh pngquant=pngquant /usr/share/fonts/opentype/inter=fonts-inter
	tests/build.sh
	FRONTDESK_BIN=target/debug/frontdesk node tests/browser/pictures/main.mjs
	pngquant --force --nofs --ext .png services/docs/pictures/*.png

samples: pages ## Record the stored formats of the next release: make samples FOR=0.2
	tests/setup.sh unit python
	tests/build.sh
	tests/stored/record.sh $(FOR)

json-calls: pages ## Record the schema of the JSON between processes, after a compatible change.
	RECORD_JSON_CALLS=1 RUSTC_WORKSPACE_WRAPPER=clippy-driver cargo test --locked -q --test tidy json_calls

deny: ## Check the licences, sources and duplicates of dependencies, and security advisories.
	tests/deny.sh

lint: node_modules/.installed deny ## Run the checks of make verify that need no build.
	cargo fmt --all --check
	for released in tests/stored/*/schema.binpb.gz; do node_modules/.bin/buf breaking proto --against $$released || exit; done
	tests/python/lint.sh

# `lint` uses one core and often waits for downloads, so it runs beside the build.
verify: pages ## Check format, lints, dependencies and the rules of the repository.
	$(MAKE) --no-print-directory lint & tests/build.sh --deny-warnings --examples; built=$$?; wait $$! && exit $$built
	RUSTC_WORKSPACE_WRAPPER=clippy-driver cargo test --locked -q --test tidy
	target/debug/frontdesk schema | node $(WEB)/scripts/document-types.mjs
	npm run check
	@if [ -e target/skipped-checks.txt ]; then echo "verify: passed, but not every check ran"; cat target/skipped-checks.txt; \
	  else echo "verify: all checks passed"; fi

fix: ## Format the code and apply the fixes of the linters.
	cargo clippy --workspace --all-targets --fix --allow-dirty --allow-staged
	cargo fmt --all
	npm run fix
	tests/python/lint.sh --fix

test: pages ## Run the tests that every change must pass, or some suites: make test SUITES="unit browser"
	tests/run.sh $(SUITES)

test-all: pages ## Also run the suites that are slow or need root (tests/README.md).
	tests/run.sh all

upgrade-test: pages ## Upgrade a cluster under load and roll it back: make upgrade-test OLD=/usr/bin/frontdesk
	tests/run.sh upgrade

kube-test: pages ## Test the chart on a real Kubernetes: make kube-test STEPS="upgrade eviction" KUBE_CONTEXT=kind-kind
	$(if $(BINARIES)$(PACKAGES)$(KUBE_CONTEXT),,tests/build.sh)
	tests/kube/run.sh

fuzz: ## Fuzz the decoders, 60 s each: make fuzz SECONDS=60 TARGETS="token voter-request"
	tests/fuzz/run.sh $(or $(SECONDS),60) $(TARGETS)

soak: ## Simulate clusters, and weeks at the desk: make soak SEEDS=200 FIRST_SEED=1
	SIM_SEED_COUNT=$(or $(SEEDS),200) SIM_FIRST_SEED=$(or $(FIRST_SEED),$(shell date +%s)) \
	  cargo test --locked -p frontdesk-tests --test sim --test week

shift: pages ## Sign in 2,000 agents while 20,000 conversations wait, and kill the Raft leader.
	cargo build --release --locked -p frontdesk-node
	cargo run --release --locked -p frontdesk-tests --example shift -- $(ARGS)

attack: pages ## Attack a local server, a minute each: make attack ARGS="--seconds 10 --cluster bombs"
	cargo build --release --locked -p frontdesk-node
	ulimit -n $$(ulimit -Hn) && cargo run --release --locked -p frontdesk-tests --example attack -- $(ARGS)

bad-day: pages ## Fill disks, fail over, move clocks, all under load: make bad-day ARGS=failover
	cargo build --release --locked -p frontdesk-node -p frontdesk-loadtest
	python3 -B tests/bad_day $(ARGS)

bench: pages ## Measure CPU time, latency and memory: make bench ARGS="--only saturate" BASELINE=../old/target/release
	cargo build --release --locked -p frontdesk-node -p frontdesk-loadtest
	python3 -B loadtest/bench.py $(ARGS) $(BASELINE) target/release

microbench: pages ## Measure single parts with criterion: make microbench ARGS="--bench search"
	cargo build --release --locked -p frontdesk-node
	cargo bench --locked -p frontdesk-microbench $(ARGS)

click-bench: pages ## Time clicks in the browser with 10,000 open and 1,000,000 resolved conversations.
	tests/browser/click-bench/run.sh $(ARGS)

move-bench: $(if $(BINARIES),,build) ## Time the move of 100,000 conversations and 20,000 files to a cluster. Needs root.
	tests/setup.sh move
	CONVERSATIONS=$(or $(CONVERSATIONS),100000) FRONTDESK_BIN=$(abspath $(or $(BINARIES),target/release))/frontdesk \
	  node tests/browser/move-to-cluster.mjs

import-bench: pages ## Import 100,000 conversations beside live chats: make import-bench ARGS="20000 intercom"
	cargo build --release --locked -p frontdesk-node -p frontdesk-loadtest
	python3 -B loadtest/import_bench.py target/release $(ARGS)

assistant-bench: MODEL ?= $$(tests/models/fetch-encoder.sh ibm-granite/granite-embedding-107m-multilingual)
assistant-bench: $(if $(SETS),,build) ## Measure how often the assistant is right: make assistant-bench DATA=FOLDER
	$(if $(DATA),,$(error Name the folder with the questions: make assistant-bench DATA=FOLDER))
	model="$(MODEL)" && MODEL=$$model \
	  cargo run --release --locked -p frontdesk-assistant --example assistant_bench -- $(DATA) $(SETS)
	$(if $(SETS),,FRONTDESK_BIN=target/release/frontdesk node tests/assistant/bench.mjs $(DATA))

rivals: rivals-needs pages $(RIVALS)/node_modules/.installed $(CENTRIFUGO) $(NATS_SERVER) ## Compare Frontdesk with Socket.IO, Centrifugo, NATS JetStream and a minimal relay.
	cargo build --profile dist --locked -p frontdesk-node -p frontdesk-rivals
	target/dist/frontdesk-rivals --centrifugo $(CENTRIFUGO) --nats-server $(NATS_SERVER) \
	  $(if $(RESULTS),--results $(RESULTS)) $(ARGS)

rivals-needs:
	@for program in go node npm redis-server postgres; do \
	  command -v $$program >/dev/null || compgen -G "/usr/lib/postgresql/*/bin/$$program" >/dev/null || \
	  { echo "make rivals needs $$program: install it and run again" >&2; exit 1; }; done

$(RIVALS)/node_modules/.installed: $(RIVALS)/package.json $(RIVALS)/package-lock.json
	cd $(RIVALS) && npm ci --no-audit --no-fund
	@touch $@

# Both are built without cgo, like their releases. Go fetches a newer toolchain if one needs it.
GO_INSTALL = CGO_ENABLED=0 GOTOOLCHAIN=auto GOBIN=$(abspath $(@D)) go install

# Without the linker flag, Centrifugo reports its version as 0.0.0.
$(CENTRIFUGO): | rivals-needs
	$(GO_INSTALL) -ldflags '-X github.com/centrifugal/centrifugo/v6/internal/build.Version=$(CENTRIFUGO_VERSION)' \
	  github.com/centrifugal/centrifugo/v6@v$(CENTRIFUGO_VERSION)

$(NATS_SERVER): | rivals-needs
	$(GO_INSTALL) github.com/nats-io/nats-server/v2@v$(NATS_VERSION)

clean: ## Remove everything that was built.
	cargo clean
	rm -rf $(WEB)/dist $(CLIENT)/dist $(CLIENT)/docs $(CLIENT)/src/generated $(WEB)/src/generated
	rm -rf node_modules tests/browser/node_modules $(RIVALS)/node_modules
