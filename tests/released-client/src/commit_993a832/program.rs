//! What commit 993a832 adds to `pygmy`.

use pygmy::http::problem::ApiError;
use pygmy_client::api::ImportColumn;

functions! {
    (<ApiError>) {
        fn columns(this: ApiError, columns: Vec<ImportColumn>) -> ApiError;
    }
}
