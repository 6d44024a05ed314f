//! The interface of `pygmy` in version 0.4.0.

use axum::Router;
use axum::response::{IntoResponse, Response};
use bytes::Bytes;
use clap::{Args, CommandFactory, FromArgMatches, Parser};
use futures_util::future::BoxFuture;
use http::{Extensions, HeaderMap, HeaderName, HeaderValue, Method, StatusCode, Uri};
use ipnet::IpNet;
use pygmy::cli::{Cli, Exit};
use pygmy::config::{ApiSection, ClusterSection, ConfigError, FacadeConfig, FacadeSection, LogFormat,
    LogSection, MemberConfig, NodeConfig, NodeSection, PeerSection, PolicySection, RaftSection,
    Secret, Sources, StorageSection, TlsFiles};
use pygmy::facade::Facade;
use pygmy::http::app::{Answer, App};
use pygmy::http::frames::Frames;
use pygmy::http::origin::Origins;
use pygmy::http::problem::{ApiError, Code};
use pygmy::http::rate_limit::{Counted, RateLimit};
use pygmy::http::request_id::RequestId;
use pygmy::http::serve::Limits;
use pygmy::server::Threads;
use pygmy::shop::{Input, Pipe, Shop, Terminal};
use pygmy_client::{Bearer, Client};
use pygmy_client::api::{FieldError, LineProblem, Problem, ProblemDetails, WriteOutcome};
use pygmy_raft::environment::Tokio;
use pygmy_raft::member::{Member, Role};
use pygmy_raft::network::http::HttpTransport;
use std::error::Error;
use std::fmt::{Debug, Display};
use std::hash::Hash;
use std::io::{Empty, Sink};
use std::net::SocketAddr;
use std::num::NonZeroU32;
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::sync::Arc;
use std::time::Duration;
use tokio::net::TcpListener;
use tokio::runtime::Handle;
use tokio::sync::watch::Receiver;

paths! {
    [pygmy] {api, bench, cli, client, config, facade, http, logging, server, shop}
    [pygmy::cli] {Cli, Exit, interrupted, run}
    [pygmy::config] {ApiSection, ClusterSection, ConfigError, FacadeConfig, FacadeSection,
        LogFormat, LogSection, MEMBERS_MAX, MemberConfig, NodeConfig, NodeSection, PeerSection,
        PolicySection, RaftSection, Role, Secret, Sources, StorageSection, TlsFiles}
    [pygmy::facade] {Facade, Settings}
    [pygmy::http] {app, event_stream, frames, host, legacy_removed, node, origin, problem,
        rate_limit, request_id, seed_gone, serve, unread}
    [pygmy::http::app] {Answer, App}
    [pygmy::http::event_stream] {CONTENT_TYPE_EVENTS, LAST_EVENT_ID, is_wanted, takes_gzip}
    [pygmy::http::frames] {Frames, PATH, PROTOCOL, REPLY_BODY_MAX, REPLY_BYTES_MAX,
        REQUEST_BODY_MAX, WRITE_BODY_MAX, decode_reply, encode_request, with_frames}
    [pygmy::http::host] {check}
    [pygmy::http::legacy_removed] {buy_switched_off, buy_unavailable, replaced}
    [pygmy::http::node] {Node, Settings, app}
    [pygmy::http::origin] {DECIDED_BY, EXPOSED, Origins}
    [pygmy::http::problem] {ApiError, CONTENT_TYPE_PROBLEM, Code, no_route, wrong_method}
    [pygmy::http::rate_limit] {Counted, RateLimit, Settings}
    [pygmy::http::request_id] {RequestId, around, current, text}
    [pygmy::http::seed_gone] {buy_switched_off, buy_unavailable, replaced}
    [pygmy::http::serve] {Limits, serve}
    [pygmy::http::unread] {around}
    [pygmy::logging] {init}
    [pygmy::server] {Threads, on_threads, serve_facade, serve_node}
    [pygmy::shop] {Input, Pipe, Shop, Terminal}
}

aliases! {
    pygmy::http::node::Node = pygmy_raft::node::Node<Tokio, HttpTransport>;
}

constants! {
    usize = pygmy::config::MEMBERS_MAX;
    &str = pygmy::http::frames::PATH;
    &str = pygmy::http::frames::PROTOCOL;
    u64 = pygmy::http::frames::REPLY_BODY_MAX;
    usize = pygmy::http::frames::REPLY_BYTES_MAX;
    usize = pygmy::http::frames::REQUEST_BODY_MAX;
    usize = pygmy::http::frames::WRITE_BODY_MAX;
    &str = pygmy::http::origin::EXPOSED;
    &str = pygmy::http::problem::CONTENT_TYPE_PROBLEM;
    [Code; 31] = <Code>::ALL;
}

structs! {
    open ApiSection {listen: SocketAddr, insecure: bool, tls: Option<TlsFiles>, max_connections:
        usize, header_timeout_ms: u64, request_timeout_ms: u64, shutdown_delay_ms: u64,
        body_limit_bytes: usize, max_in_flight: usize, max_batch_orders: usize, legacy_get_buy:
        bool, rate_limit: Option<pygmy::http::rate_limit::Settings>, allowed_origins: Vec<String>,
        max_feeds: usize, feed_comment_s: u64, import_limit_bytes: u64, max_imports: usize,
        require_token: bool}
    closed ClusterSection {name: String, secret: Secret, accepted_secrets: Vec<Secret>,
        failure_window_ms: u64, raise_level_after_minutes: u64, join: bool, learner: bool, members:
        Vec<MemberConfig>}
    closed ConfigError {problems: Vec<String>}
    closed FacadeConfig {facade: FacadeSection, log: LogSection}
    open FacadeSection {name: String, listen: SocketAddr, insecure: bool, tls: Option<TlsFiles>,
        nodes_tls: Option<TlsFiles>, seeds: Vec<String>, cluster_id: Option<String>, deadline_ms:
        u64, attempt_timeout_ms: u64, cache_ttl_s: u64, cache_entries: usize, max_in_flight: usize,
        max_connections: usize, header_timeout_ms: u64, shutdown_delay_ms: u64, body_limit_bytes:
        usize, legacy_get_buy: bool, rate_limit: Option<pygmy::http::rate_limit::Settings>,
        allowed_origins: Vec<String>, max_feeds: usize, batch_scheduling: bool, token:
        Option<Bearer>}
    closed LogSection {format: LogFormat, filter: String}
    closed MemberConfig {name: String, id: u64, api: String, peer: String, roles: Vec<Role>}
    closed NodeConfig {node: NodeSection, api: ApiSection, peer: PeerSection, cluster:
        ClusterSection, raft: RaftSection, storage: StorageSection, policy: PolicySection, log:
        LogSection}
    closed NodeSection {name: String, data_dir: PathBuf, threads: usize, batch_scheduling: bool}
    closed PeerSection {listen: SocketAddr, insecure: bool, tls: Option<TlsFiles>}
    closed PolicySection {key_retention_hours: u64, key_limit: u64, restock: bool, restock_quantity:
        u64, restock_interval_s: u64, change_history: u64, price_history: u64, reservation_limit:
        u64, reservation_history: u64, reservation_ttl_max_s: u64, currency: Option<String>}
    closed RaftSection {heartbeat_ms: u64, election_min_ms: u64, election_max_ms: u64}
    closed Sources {file: Option<PathBuf>, env: Vec<(String, String)>, flags: Vec<(String, String,
        String)>}
    closed StorageSection {checkpoint_interval_ms: u64, checkpoint_entries: u64, snapshot_entries:
        u64, keep_log_entries: u64, log_limit_mb: u64, cache_mb: u64, backup_dir: Option<PathBuf>,
        backup_url: Option<String>, backup_interval_s: u64, backup_keep: usize}
    open pygmy::facade::Settings {name: String, seeds: Vec<String>, cluster_id: Option<String>,
        authorization: Option<HeaderValue>, deadline: Duration, attempt_timeout: Duration,
        read_attempt_timeout: Duration, connect_timeout: Duration, session_wait: Duration,
        poll_interval: Duration, probe_min: Duration, probe_max: Duration, cache_ttl: Duration,
        cache_entries: usize, cache_bytes: u64, max_in_flight: usize, max_feeds: usize, body_limit:
        usize, body_budget: usize, legacy_get_buy: bool, rate_limit: Option<RateLimit>, origins:
        Origins}
    open pygmy::http::node::Settings {request_timeout: Duration, body_limit_bytes: usize,
        max_in_flight: usize, max_batch_orders: usize, legacy_get_buy: bool, rate_limit:
        Option<RateLimit>, origins: Origins, max_feeds: usize, feed_comment_interval: Duration,
        import_limit_bytes: u64, max_imports: usize, require_token: bool}
    closed pygmy::http::rate_limit::Settings {per_second: NonZeroU32, burst: NonZeroU32,
        trusted_proxies: Vec<IpNet>}
    closed Limits {max_connections: usize, max_refusals: usize, first_byte_timeout: Duration,
        header_timeout: Duration, idle_timeout: Duration, body_timeout: Duration, body_rate_min:
        u32, write_timeout: Duration, header_bytes_max: usize, header_count_max: usize,
        http2_streams_max: u32, essential: bool, tell_peer: bool}
    closed Threads {count: usize, batch_scheduling: bool}
}

enums! {
    closed Exit {Ok, No, Usage, Unavailable, Unknown}
    closed LogFormat {Text, Json}
    closed Code {Malformed, IndexAhead, Unauthenticated, Forbidden, CrossOrigin, NotFound,
        MethodNotAllowed, NotAcceptable, TooLarge, UnsupportedMediaType, HeadersTooLarge,
        OutOfStock, WrongState, PriceChanged, SkuTaken, Replaced, HistoryGone, VersionMismatch,
        IdempotencyKeyReused, Invalid, RateLimited, NoLeader, LeadershipLost, Overloaded, TooStale,
        ShuttingDown, Maintenance, Recovering, Timeout, DiskFull, Internal}
}

traits! {
    [Args + CommandFactory + Debug + FromArgMatches + Parser + Send + Sync] for Cli;
    [Clone + Copy + Debug + Eq + PartialEq + Send + Sync] for Exit, LogFormat;
    [From<Exit>] for ExitCode;
    [Clone + Debug + Eq + PartialEq + Send + Sync] for ApiSection, ClusterSection, FacadeConfig,
        FacadeSection, MemberConfig, NodeConfig, NodeSection, PeerSection, PolicySection,
        RaftSection, Secret, StorageSection, TlsFiles, pygmy::http::rate_limit::Settings, RequestId;
    [Clone + Debug + Display + Eq + Error + PartialEq + Send + Sync] for ConfigError;
    [Clone + Debug + Default + Eq + PartialEq + Send + Sync] for LogSection, Limits;
    [From<&'static MemberConfig>] for Member;
    [Clone + Debug + Default + Send + Sync] for Sources, pygmy::facade::Settings,
        pygmy::http::node::Settings, Origins;
    [Send + Sync] for Facade, Frames, Pipe<u64, u64>, Shop<u64, u64>;
    [Clone + Send + Sync] for App;
    [From<Router>] for App;
    [Clone + Debug + Display + Eq + Error + IntoResponse + PartialEq + Send + Sync] for ApiError;
    [From<&'static ApiError>] for Problem;
    [Clone + Copy + Debug + Eq + Hash + PartialEq + Send + Sync] for Code;
    [Debug + Send + Sync] for Counted;
    [Clone + Debug + Send + Sync] for RateLimit;
    [Clone + Copy + Debug + Send + Sync] for Threads;
    [Input] for Pipe<Empty, Sink>;
    [Input + Send + Sync] for Terminal;
}

functions! {
    (pygmy::cli) {
        fn interrupted(cli: &Cli) -> impl Future<Output = i32> + use<>;
        async fn run(cli: Cli) -> Exit;
    }
    (<FacadeConfig>) {
        fn load(sources: &Sources) -> Result<FacadeConfig, ConfigError>;
    }
    (<NodeConfig>) {
        fn load(sources: &Sources) -> Result<NodeConfig, ConfigError>;
        fn load_single(sources: &Sources) -> Result<NodeConfig, ConfigError>;
        fn single(data_dir: &Path, listen: SocketAddr) -> Result<NodeConfig, ConfigError>;
        fn member(this: &NodeConfig) -> &MemberConfig;
        fn threads(this: &NodeConfig, cpus: usize) -> usize;
    }
    (<Secret>) {
        fn new(text: impl Into<String>) -> Secret;
        fn random() -> Secret;
        fn expose(this: &Secret) -> &str;
    }
    (<Sources>) {
        fn file(path: impl Into<PathBuf>) -> Sources;
        fn with_process_env(this: Sources) -> Sources;
        fn with_flag(this: Sources, flag: &str, key: &str, value: impl Into<String>) -> Sources;
    }
    (<Facade>) {
        fn start(settings: pygmy::facade::Settings) -> Arc<Facade>;
        fn app(this: &Arc<Facade>) -> App;
        fn begin_shutdown(this: &Facade) -> ();
        fn shutdown(this: &Facade) -> ();
    }
    (<This as Answer>) {
        fn answer[This: Answer](this: &This, request: axum::extract::Request) -> BoxFuture<'static,
            Response>;
    }
    (<App>) {
        fn new(answer: impl Answer) -> App;
        fn answer(this: &App, request: axum::extract::Request) -> BoxFuture<'static, Response>;
    }
    (<Frames>) {
        async fn end(this: Frames, within: Duration) -> ();
    }
    (pygmy::http::frames) {
        fn decode_reply(frame: &Bytes) -> Option<(StatusCode, HeaderMap, Bytes)>;
        fn encode_request(method: &Method, target: &str, headers: &HeaderMap, last: (&HeaderName,
            &HeaderValue), body: &[u8]) -> Vec<u8>;
        fn with_frames(app: App) -> (App, Frames);
    }
    (pygmy::http::host) {
        fn check[B](request: &http::Request<B>) -> Result<(), ApiError>;
    }
    (pygmy::http::legacy_removed) {
        fn buy_switched_off() -> ApiError;
        fn buy_unavailable(error: ApiError) -> Response;
        fn replaced(method: &Method, path: &str) -> Option<ApiError>;
    }
    (pygmy::http::node) {
        fn app(node: Arc<pygmy::http::node::Node>, settings: pygmy::http::node::Settings, draining:
            Receiver<bool>) -> App;
    }
    (<Origins>) {
        fn new['a](allowed: Vec<String>, addresses: impl IntoIterator<Item = &'a str>) -> Origins;
        local async fn around[F: Future<Output = Response>](this: &Origins, request:
            axum::extract::Request, answer: impl FnOnce(axum::extract::Request) -> F) -> Response;
    }
    (<ApiError>) {
        fn new(code: Code, detail: impl Into<String>) -> ApiError;
        fn outcome(this: ApiError, outcome: WriteOutcome) -> ApiError;
        fn shortage(this: ApiError, line: usize, item: u64, requested: u64, available: u64) ->
            ApiError;
        fn item(this: ApiError, item: u64) -> ApiError;
        fn line(this: ApiError, line: usize) -> ApiError;
        fn without_line(this: ApiError) -> ApiError;
        fn price_cents(this: ApiError, price_cents: u64) -> ApiError;
        fn lines(this: ApiError, lines: Vec<LineProblem>) -> ApiError;
        fn detail(this: ApiError, detail: impl Into<String>) -> ApiError;
        fn state(this: ApiError, state: &'static str) -> ApiError;
        fn current_version(this: ApiError, version: u64) -> ApiError;
        fn oldest_after(this: ApiError, index: u64) -> ApiError;
        fn index(this: ApiError, index: u64) -> ApiError;
        fn error(this: ApiError, pointer: impl Into<String>, detail: impl Into<String>) -> ApiError;
        fn errors(this: ApiError, errors: impl IntoIterator<Item = FieldError>) -> ApiError;
        fn retry_after(this: ApiError, after: Duration) -> ApiError;
        fn allow(this: ApiError, methods: &'static str) -> ApiError;
        fn code(this: &ApiError) -> Code;
        fn write_outcome(this: &ApiError) -> Option<WriteOutcome>;
        fn retry_after_s(this: &ApiError) -> Option<u64>;
        fn to_details(this: &ApiError) -> ProblemDetails;
        fn to_problem(this: &ApiError) -> Problem;
    }
    (<Code>) {
        fn as_str(this: Code) -> &'static str;
        fn status(this: Code) -> StatusCode;
        fn title(this: Code) -> &'static str;
        fn retryable(this: Code) -> bool;
        fn parse(name: &str) -> Option<Code>;
    }
    (pygmy::http::problem) {
        async fn no_route(method: Method, uri: Uri) -> ApiError;
        async fn wrong_method(method: Method, uri: Uri) -> ApiError;
    }
    (<Counted>) {
        fn refusal(this: &Counted) -> Option<ApiError>;
        fn tell(this: Counted, response: &mut Response) -> ();
    }
    (<RateLimit>) {
        fn new(settings: pygmy::http::rate_limit::Settings) -> RateLimit;
        fn with_clock(settings: pygmy::http::rate_limit::Settings, now: impl Fn() -> Duration + Send
            + Sync + 'static) -> RateLimit;
        fn count(this: &RateLimit, path: &str, headers: &HeaderMap, extensions: &Extensions) ->
            Option<Counted>;
    }
    (<RequestId>) {
        fn random() -> RequestId;
        fn from_client(value: &HeaderValue) -> Option<RequestId>;
        fn as_str(this: &RequestId) -> &str;
        fn answers(this: RequestId, reply: impl FnOnce() -> Response) -> Response;
        fn header_value(this: &RequestId) -> HeaderValue;
    }
    (pygmy::http::request_id) {
        local async fn around[F: Future<Output = Response>](request: axum::extract::Request, answer:
            impl FnOnce(axum::extract::Request) -> F) -> Response;
        fn current() -> Option<RequestId>;
        fn text() -> String;
    }
    (pygmy::http::serve) {
        local async fn serve(listener: TcpListener, app: impl Into<App>, limits: Limits, stop: impl
            Future<Output = ()> + Send + 'static, drain: Duration) -> std::io::Result<()>;
    }
    (pygmy::http::unread) {
        local async fn around[F: Future<Output = Response>](request: axum::extract::Request, answer:
            impl FnOnce(axum::extract::Request) -> F) -> Response;
    }
    (pygmy::logging) {
        fn init(config: &LogSection) -> Result<(), String>;
    }
    (pygmy::server) {
        local async fn on_threads(threads: Threads, server: impl Future<Output = anyhow::Result<()>>
            + Send + 'static) -> anyhow::Result<()>;
        async fn serve_facade(config: FacadeConfig) -> anyhow::Result<()>;
        fn serve_node(config: NodeConfig) -> BoxFuture<'static, anyhow::Result<()>>;
    }
    (<This as Input>) {
        fn line[This: Input](this: &mut This, prompt: &str) -> std::io::Result<Option<String>>;
    }
    (<Pipe<Empty, Sink>>) {
        fn new(reader: Empty, writer: Sink) -> Pipe<Empty, Sink>;
    }
    (<Shop<Terminal, Sink>>) {
        fn new(client: Client, runtime: Handle, input: Terminal, output: Sink) -> Shop<Terminal,
            Sink>;
        fn visit(this: Shop<Terminal, Sink>) -> std::io::Result<()>;
    }
    (<Terminal>) {
        fn new() -> std::io::Result<Terminal>;
    }
}
