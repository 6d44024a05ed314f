//! Finds the row of a request in the endpoint table, and treats requests without one cautiously.

use std::{collections::BTreeMap, sync::LazyLock};

use http::Method;
use pygmy_client::api::Scope;

use super::{ENDPOINTS, Effect, Endpoint, Items, Mark, Retry};
use crate::is_write;

/// A path and its endpoints.
#[derive(Debug)]
pub struct Route {
    /// With placeholders for parameters.
    pub path: &'static str,
    /// One for each method.
    pub endpoints: Vec<&'static Endpoint>,
    /// Its place in [`routes`].
    pub(crate) position: usize,
}

impl Route {
    /// Whether one of its endpoints has a property.
    pub fn is(&self, mark: Mark) -> bool {
        self.endpoints.iter().any(|endpoint| endpoint.is(mark))
    }

    /// The value of the header `Allow`.
    pub fn allow(&self) -> String {
        let mut methods: Vec<_> = self.endpoints.iter().map(|endpoint| endpoint.method).collect();
        methods.sort_unstable();
        if self.endpoints.iter().any(|endpoint| !endpoint.writes()) {
            methods.push("HEAD");
        }
        methods.join(", ")
    }
}

static ROUTES: LazyLock<Vec<Route>> = LazyLock::new(|| {
    let mut routes = BTreeMap::<_, Vec<_>>::new();
    for endpoint in ENDPOINTS {
        endpoint.paths().for_each(|path| routes.entry(path).or_default().push(endpoint));
    }
    let route = |(position, (path, endpoints))| Route { path, endpoints, position };
    routes.into_iter().enumerate().map(route).collect()
});

static ROUTER: LazyLock<matchit::Router<&'static Route>> = LazyLock::new(|| {
    let mut router = matchit::Router::new();
    for route in routes() {
        router.insert(route.path, route).expect("the paths of the table do not conflict");
    }
    router
});

/// The paths with [`Mark::Health`]. A list, because each request is compared with it several times.
pub(crate) static HEALTH: LazyLock<Vec<&'static str>> = LazyLock::new(|| {
    routes().iter().filter(|route| route.is(Mark::Health)).map(|route| route.path).collect()
});

/// Every path that a node routes.
pub fn routes() -> &'static [Route] {
    &ROUTES
}

/// The route that a node chooses for a path.
pub fn route_of(path: &str) -> Option<&'static Route> {
    ROUTER.at(path).ok().map(|found| *found.value)
}

/// Each endpoint's method, and its path with 1 for each parameter: for tests that visit them all.
pub fn operations() -> impl Iterator<Item = (Method, String)> {
    ENDPOINTS.iter().map(|Endpoint { method, path, .. }| {
        let parts = path.split('/').map(|part| if part.starts_with('{') { "1" } else { part });
        (method.parse().expect("the table has methods"), parts.collect::<Vec<_>>().join("/"))
    })
}

/// How a request is treated.
#[derive(Debug, Clone, Copy)]
pub struct Found {
    /// Its row, or a substitute.
    pub endpoint: Endpoint,
    /// The parameter in its path, if that is a number.
    pub number: Option<u64>,
    /// The result of [`route_of`].
    pub route: Option<&'static Route>,
}

/// The treatment of any request. Surplus slashes at both ends of the path are ignored, and an
/// unsupported method is treated like a supported one of its kind, read or write.
pub fn find(method: &Method, path: &str) -> Found {
    let writes = is_write(method, path);
    let surplus = (path.len() - path.trim_start_matches('/').len()).saturating_sub(1);
    let bare = Some(path[surplus..].trim_end_matches('/')).filter(|bare| !bare.is_empty());
    let bare = bare.unwrap_or("/");
    let matched = ROUTER.at(bare).ok();
    let route = match bare.len() == path.len() {
        true => matched.as_ref().map(|matched| *matched.value),
        false => route_of(path),
    };
    let found = matched.and_then(|matched| {
        let of_kind = matched.value.endpoints.iter().filter(|row| row.writes() == writes);
        let endpoint = **of_kind.min_by_key(|row| row.method != method.as_str())?;
        let number = matched.params.iter().next().and_then(|(_, value)| value.parse().ok());
        Some(Found { endpoint, number, route })
    });
    found.unwrap_or_else(|| Found { endpoint: substitute(writes, path), number: None, route })
}

/// The row for an unknown path, which a node of a newer version may serve. It has the scope and the
/// role of its resource, is never cached, and may change any item.
fn substitute(writes: bool, path: &str) -> Endpoint {
    let wanted = resource(path);
    let mut related =
        ENDPOINTS.iter().filter(|row| row.writes() == writes && resource(row.path) == wanted);
    let first = related.clone().next();
    // A narrow scope allows only the rows that name it.
    let scopes = match first {
        Some(row) => row.scopes.get(..1).unwrap_or_default(),
        None if writes => &[Scope::Admin],
        None => &[Scope::Read],
    };
    let effect = match first.map(|row| row.effect) {
        Some(Effect::Read { role, .. }) => Effect::Read { role, cached: Items::None },
        _ if !writes => Effect::Read { role: None, cached: Items::None },
        _ => {
            let is_unsafe =
                related.any(|row| matches!(row.effect, Effect::Write { retry: Retry::Never, .. }));
            let retry = if is_unsafe { Retry::Never } else { Retry::WithKey };
            Effect::Write { changes: Items::All, retry }
        }
    };
    Endpoint { method: "", path: "", scopes, effect, marks: &[] }
}

/// The first segment of a path, and below `/v1` also the second.
fn resource(path: &str) -> (&str, Option<&str>) {
    let mut segments = path.trim_start_matches('/').split('/');
    let first = segments.next().unwrap_or_default();
    (first, segments.next().filter(|_| first == "v1"))
}

#[cfg(test)]
mod tests {
    use pygmy_base::role::Role;

    use super::*;

    #[test]
    fn each_row_is_found_by_its_request() {
        for ((method, path), row) in operations().zip(ENDPOINTS) {
            assert_eq!(is_write(&method, &path), row.writes(), "{method} {path}");
            for path in [path.clone(), format!("/{path}/")] {
                let found = find(&method, &path).endpoint;
                assert_eq!((found.method, found.path), (row.method, row.path));
            }
        }
    }

    #[test]
    fn narrow_scopes_follow_the_needed_scope() {
        for row in ENDPOINTS {
            assert!(
                row.scopes.iter().enumerate().all(|(at, one)| one.is_narrow() == (at > 0)),
                "{row:?}"
            );
        }
        // A facade asks there for the scopes of any token.
        let identity = find(&Method::GET, "/v1/identity").endpoint;
        assert!(Scope::ALL.iter().all(|one| !one.is_narrow() || identity.scopes.contains(one)));
    }

    /// Otherwise a facade could give a token of one channel the reply for another.
    #[test]
    fn replies_for_channels_are_not_cached() {
        let is_confined = |row: &Endpoint| {
            [Scope::Channel, Scope::Clerk, Scope::Branch]
                .iter()
                .any(|scope| row.scopes.contains(scope))
        };
        for row in ENDPOINTS.iter().filter(|row| is_confined(row)) {
            assert!(
                row.writes() || matches!(row.effect, Effect::Read { cached: Items::None, .. }),
                "{row:?}"
            );
        }
    }

    #[test]
    fn cached_reads_name_their_items_in_advance() {
        for row in ENDPOINTS {
            let (Effect::Read { cached: items, .. } | Effect::Write { changes: items, .. }) =
                row.effect;
            assert!(row.writes() || !matches!(items, Items::Shown | Items::Ordered), "{row:?}");
            assert!(items != Items::InPath || row.path.contains('{'), "{row:?}");
        }
    }

    #[test]
    fn unknown_path_is_treated_like_its_resource() {
        let read = |role| Effect::Read { role, cached: Items::None };
        let write = |retry| Effect::Write { changes: Items::All, retry };
        for (method, path, scope, effect) in [
            (Method::GET, "/v1/items/5/x", Some(Scope::Read), read(Some(Role::Catalog))),
            (Method::GET, "/v1/tokens/x", Some(Scope::Admin), read(None)),
            (Method::GET, "/v1/cluster/x", Some(Scope::Admin), read(None)),
            (Method::GET, "/ui/a/b", None, read(None)),
            (Method::GET, "/v2/items", Some(Scope::Read), read(None)),
            (Method::POST, "/v1/orders/5/x", Some(Scope::Order), write(Retry::WithKey)),
            (Method::POST, "/v1/cluster/x", Some(Scope::Admin), write(Retry::Never)),
            (Method::POST, "/v1/topics", Some(Scope::Admin), write(Retry::WithKey)),
            (Method::POST, "/livez", Some(Scope::Admin), write(Retry::WithKey)),
            (Method::POST, "*", Some(Scope::Admin), write(Retry::WithKey)),
        ] {
            let found = find(&method, path).endpoint;
            assert_eq!((found.scopes, found.effect), (scope.as_slice(), effect), "{method} {path}");
        }
    }

    #[test]
    fn allow_lists_methods_of_a_path() {
        for (path, methods) in [
            ("/v1/orders/batch", Some("POST")),
            ("/v1/orders/5", Some("GET, PATCH, HEAD")),
            ("/v1/orders/5/return", Some("POST")),
            ("/v1/items/5", Some("DELETE, GET, PATCH, PUT, HEAD")),
            ("/buy/5", Some("GET")),
            ("/buy/5/", Some("GET")),
            ("/", Some("GET, HEAD")),
            ("/v1/items/5/", None),
            ("/v1/items/", None),
            ("/nowhere", None),
        ] {
            assert_eq!(route_of(path).map(Route::allow).as_deref(), methods, "{path}");
        }
    }
}
