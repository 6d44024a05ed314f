# Tasks of this repository. `make` lists them.
#
# Targets whose names end with "check" never edit a file; `fix` does.

PROFILE ?= cluster
NODE ?=
ARGS ?=
CUTS ?= 20
BASELINES ?= etcd,postgres,valkey
ROUNDS ?= 5
SECONDS ?= 5
OUT ?= target/bench.jsonl
FROM ?= fdaf3da
SEEDS ?= 1000
SWEEPS ?= sample
TARGET ?=
INPUT ?=
IMAGE ?= localhost/pygmy

.DEFAULT_GOAL := help
.PHONY: help build package test verify fix chaos sim fuzz power-cut bench endurance followers \
	instructions instructions-record openapi-check examples-check clients-check shop-examples-check \
	ui-check upgrade-check cluster-up cluster-down cluster-reset cluster-status node-kill node-up \
	image image-check guide-check msrv-check lint-check doc-check \
	client-packages client-types client-libraries-check vendure-package vendure-lint-check \
	vendure-check cost cost-record manual-check deny-check week-check medusa-package \
	medusa-lint-check medusa-check shops-check systemd-check routes released-plugins-check demo \
	postman-check shop-calls woocommerce-package woocommerce-core-check woocommerce-check \
	kubernetes-check production-check

help:
	@echo "Run a cluster:"
	@echo "make demo                               build quickly, and start an invented business"
	@echo "make cluster-up [PROFILE=cluster|seed]  build, start nodes and facade, load the catalog"
	@echo "make cluster-status                     show the processes and the members"
	@echo "make cluster-down                       stop all processes; the data stays"
	@echo "make cluster-reset                      stop all processes and delete their data"
	@echo "make node-kill NODE=node2               kill a process with SIGKILL (NODE=leader: the leader)"
	@echo "make node-up NODE=node2                 start a process again"
	@echo
	@echo "Build:"
	@echo "make build                              build the release binary"
	@echo "make package                            build the Debian package, tarball, clients and plugins"
	@echo "make image [IMAGE=localhost/pygmy]      build a container image"
	@echo "make client-packages                    build the clients for Python and TypeScript"
	@echo "make client-types                       generate their types from the OpenAPI document"
	@echo "make vendure-package                    build the plugin for Vendure in target/vendure"
	@echo "make medusa-package                     build the plugin for Medusa in target/medusa"
	@echo "make woocommerce-package                build the plugin for WooCommerce in target/woocommerce"
	@echo
	@echo "Check the code:"
	@echo "make test [SWEEPS=whole]                run all tests; by default a sample of long sweeps"
	@echo "make verify                             check format, lints, documents and tests; edits nothing"
	@echo "make lint-check                         only the lints"
	@echo "make doc-check                          only the documentation of the code"
	@echo "make fix                                format, and apply the suggestions of the lints"
	@echo "make msrv-check                         compile with the oldest supported Rust"
	@echo "make deny-check                         check the dependencies against deny.toml"
	@echo
	@echo "Check with faults:"
	@echo "make sim [SEEDS=1000]                   simulate clusters with faults, one run for each seed"
	@echo "make chaos [ARGS='--seconds 60']        kill nodes under load and check the data"
	@echo "make week-check                         play a shop's week while the leader is killed"
	@echo "make power-cut [CUTS=20]                cut the power of real file systems under load; as root"
	@echo "make fuzz [TARGET=backup] [SECONDS=60]  fuzz the parsers, guided by coverage"
	@echo "make upgrade-check [FROM=fdaf3da]       upgrade a cluster of that commit under load"
	@echo
	@echo "Check the documents:"
	@echo "make examples-check                     run the requests of the documents, compare the replies"
	@echo "make manual-check [ARGS=docs/start.md]  execute the tutorial, the concepts and the recipes"
	@echo "make guide-check                        execute the commands of docs/operating/"
	@echo "make production-check                   go to production on three bare machines; as root"
	@echo "make openapi-check                      test the REST interface against its OpenAPI document"
	@echo
	@echo "Check clients, web pages and image:"
	@echo "make clients-check [ARGS='go python']   generate clients from the OpenAPI document, place orders"
	@echo "make postman-check                      send the short OpenAPI document through Postman"
	@echo "make client-libraries-check             lint them, and test them and the Rust client with faults"
	@echo "make shop-examples-check [ARGS=python]  run the programs of examples/ while the leader is killed"
	@echo "make vendure-lint-check                 check the plugin for Vendure with tsc and ESLint"
	@echo "make vendure-check [ARGS=till]          run three Vendure shops on one stock, with faults"
	@echo "make medusa-lint-check                  check the plugin for Medusa with tsc and ESLint"
	@echo "make medusa-check [ARGS=kit]            run a Medusa shop and a till on one stock, with faults"
	@echo "make woocommerce-core-check             lint the plugin for WooCommerce, and test its core"
	@echo "make woocommerce-check [ARGS='-k rush'] run WooCommerce shops and a till, with faults"
	@echo "make shops-check                        run Vendure, Medusa and a till on one stock, with faults"
	@echo "make released-plugins-check             play the scenes of the last released plugins"
	@echo "make ui-check [ARGS=--record]           use the web pages in Chromium; --firefox: scan there"
	@echo "make image-check                        check the image, compose files and manifests; as root"
	@echo "make kubernetes-check                   apply the manifests to a real API server"
	@echo "make systemd-check                      try the package on an emulated Debian machine; as root"
	@echo
	@echo "Measure:"
	@echo "make instructions                       count instructions with valgrind and compare them"
	@echo "make instructions-record                record the instruction counts"
	@echo "make cost [SALE=checkout|channel]       count the work of a whole sale and compare it"
	@echo "make cost-record                        record those counts"
	@echo "make bench [BASELINES=etcd,postgres,valkey] [ROUNDS=5] [SECONDS=5] [OUT=FILE]"
	@echo "    [BEFORE=COMMIT]                     measure Pygmy and other stores; docs/benchmarks.md"
	@echo "make shop-calls                         time the calls of a web shop in a large store"
	@echo "make routes                             time each everyday call in a small and a large store"
	@echo "make endurance [ORDERS=10000000]        limit the growth of a store's memory, measure it and an"
	@echo "    [NODES=3] [GROWTH_ONLY=1]           offline follower; deletes the data of this checkout"
	@echo "make followers                          measure writes beside a thousand live change feeds;"
	@echo "                                        deletes the data of this checkout"

build:
	cargo build --release

package:
	scripts/build/package.sh

image:
	scripts/build/image.sh $(IMAGE)

image-check:
	scripts/check/image-check.sh

kubernetes-check:
	scripts/check/kubernetes-check.sh

systemd-check:
	scripts/check/systemd-check.sh

test:
	@scripts/check/test.sh $(SWEEPS)

verify:
	cargo fmt --all --check
	$(MAKE) lint-check doc-check test

# With the benchmark's clients of other stores, which nothing else builds. The same features and an
# example or a test in each command keep cargo from checking the libraries again.
CHECKED = --workspace --features pygmy-baselines/baselines

lint-check:
	cargo clippy $(CHECKED) --all-targets -- -D warnings
	cargo clippy $(CHECKED) --test simulation --features pygmy-raft/sabotage -- -D warnings

doc-check:
	RUSTDOCFLAGS="-D warnings" cargo doc $(CHECKED) --no-deps --lib --examples

fix:
	cargo clippy --workspace --all-targets --fix --allow-dirty --allow-staged
	cargo fmt --all

msrv-check:
	scripts/check/msrv-check.sh

deny-check:
	scripts/check/deny-check.sh

chaos:
	tests/chaos.sh $(ARGS)

sim:
	PYGMY_SIM_SEEDS=$(SEEDS) cargo test --release --package pygmy-raft --test simulation -- --nocapture

fuzz: SECONDS = 60
fuzz:
	scripts/check/fuzz.sh $(if $(INPUT),again $(TARGET) $(INPUT),for $(SECONDS) $(TARGET))

power-cut:
	PYGMY_POWER_CUTS=$(CUTS) cargo test --test power_cut -- --nocapture

instructions:
	scripts/measure/instructions.sh check

instructions-record:
	scripts/measure/instructions.sh record

cost:
	scripts/measure/cost.sh check

cost-record:
	scripts/measure/cost.sh record

openapi-check:
	scripts/check/openapi-check.sh

examples-check:
	scripts/check/examples-check.sh

clients-check:
	scripts/check/clients-check.sh $(ARGS)

client-packages:
	scripts/build/client-libraries.sh packages

client-types:
	scripts/build/client-libraries.sh types

client-libraries-check:
	scripts/build/client-libraries.sh check $(ARGS)

shop-examples-check:
	scripts/check/shop-examples-check.sh $(ARGS)

vendure-package:
	scripts/build/vendure.sh package

vendure-lint-check:
	scripts/build/vendure.sh lint

vendure-check:
	scripts/check/vendure-check.sh $(ARGS)

medusa-package:
	scripts/build/medusa.sh package

medusa-lint-check:
	scripts/build/medusa.sh lint

medusa-check:
	scripts/check/medusa-check.sh $(ARGS)

woocommerce-package:
	scripts/build/woocommerce.sh package

woocommerce-core-check:
	scripts/check/woocommerce-core-check.sh

woocommerce-check:
	scripts/check/woocommerce-check.sh $(ARGS)

shops-check:
	scripts/check/shops-check.sh

released-plugins-check:
	scripts/check/released-plugins-check.sh $(ARGS)

ui-check:
	scripts/check/ui-check.sh $(ARGS)

guide-check:
	scripts/check/guide-check.sh

production-check:
	scripts/check/production-check.sh

manual-check:
	scripts/check/manual-check.sh $(ARGS)

week-check:
	scripts/check/week-check.sh

upgrade-check:
	scripts/check/upgrade-check.sh $(FROM) $(ARGS)

bench:
	scripts/measure/bench.sh $(if $(BASELINES),--baselines $(BASELINES)) --rounds $(ROUNDS) \
		--seconds $(SECONDS) --out $(OUT) $(if $(BEFORE),,--document docs/benchmarks.md) $(ARGS)

postman-check:
	scripts/check/postman-check.sh

routes:
	scripts/measure/routes.sh

shop-calls:
	scripts/measure/shop-calls.sh

endurance:
	scripts/measure/endurance.sh

followers:
	scripts/measure/followers.sh

demo:
	@scripts/cluster.sh demo

cluster-up:
	@scripts/cluster.sh up $(PROFILE)

cluster-down:
	@scripts/cluster.sh down

cluster-reset:
	@scripts/cluster.sh reset

cluster-status:
	@scripts/cluster.sh status

node-kill:
	@scripts/cluster.sh kill $(NODE)

node-up:
	@scripts/cluster.sh start $(NODE)
