//! The cluster.

use std::collections::BTreeMap;

use reqwest::{Method, Url};

use crate::{
    Client, ClientError, Precondition,
    api::{
        Cluster, ClusterStatus, FeatureLevel, Maintenance, MemberChange, Policy, StoreCurrency,
        Verification, VerificationReport,
    },
    condition_headers, decode,
    send::{Call, Reply},
};

impl Client {
    /// The members of the cluster, as the replying node knows them.
    pub async fn cluster(&self) -> Result<Cluster, ClientError> {
        self.read_default(self.path(&["v1", "cluster"])).await
    }

    /// Lets the replying node verify its own state.
    pub async fn verify(&self) -> Result<Verification, ClientError> {
        self.read_default(self.path(&["v1", "verify"])).await
    }

    /// [`Client::cluster`] with all fields.
    pub async fn cluster_status(&self) -> Result<ClusterStatus, ClientError> {
        self.read_default(self.path(&["v1", "cluster"])).await
    }

    /// Raises the feature level of the cluster, by default to the highest that the replying node
    /// supports, and returns the level in force. Idempotent.
    pub async fn raise_level(&self, level: Option<u8>) -> Result<u8, ClientError> {
        let (url, key) = (self.path(&["v1", "cluster", "level"]), self.unused_key());
        let wanted = FeatureLevel::new(level);
        let raised: FeatureLevel =
            self.write(Method::POST, url, &wanted, Precondition::None, &key).await?;
        Ok(raised.level.unwrap_or(1))
    }

    /// Changes a member, and returns the cluster afterwards. A repeated change has no effect; a
    /// repeated removal is refused with `not_found`.
    pub async fn change_member(&self, change: &MemberChange) -> Result<ClusterStatus, ClientError> {
        let (url, key) = (self.path(&["v1", "cluster", "members"]), self.unused_key());
        self.write(Method::POST, url, change, Precondition::None, &key).await
    }

    /// The policy, which holds the replicated settings.
    pub async fn policy(&self) -> Result<PolicyInForce, ClientError> {
        let url = self.path(&["v1", "policy"]);
        let headers = self.read_headers();
        let call = Call { method: Method::GET, url: url.clone(), headers, body: None, key: None };
        policy_from(&url, &self.send(call).await?, None)
    }

    /// Replaces all settings of the policy. With [`Precondition::Version`] the store refuses this
    /// if the policy has changed since.
    ///
    /// ```no_run
    /// # async fn example(store: pygmy_client::Client) -> Result<(), pygmy_client::ClientError> {
    /// use pygmy_client::Precondition;
    /// let mut now = store.policy().await?;
    /// now.policy.restock_interval_s = Some(30);
    /// store.set_policy(&now.policy, Precondition::Version(now.version)).await?;
    /// # Ok(())
    /// # }
    /// ```
    pub async fn set_policy(
        &self,
        policy: &Policy,
        condition: Precondition,
    ) -> Result<PolicyInForce, ClientError> {
        self.set_policy_with_key(policy, condition, &self.unused_key()).await
    }

    /// [`Client::set_policy`] with the caller's own idempotency key.
    pub async fn set_policy_with_key(
        &self,
        policy: &Policy,
        condition: Precondition,
        key: &str,
    ) -> Result<PolicyInForce, ClientError> {
        let url = self.path(&["v1", "policy"]);
        let body = serde_json::to_vec(policy).expect("the types of the API are JSON objects");
        let call = Call {
            method: Method::PUT,
            url: url.clone(),
            headers: condition_headers(condition),
            body: Some(body),
            key: Some(key.into()),
        };
        policy_from(&url, &self.send(call).await?, Some(key))
    }

    /// The currency of the store, an ISO 4217 code.
    pub async fn currency(&self) -> Result<Option<String>, ClientError> {
        let found: StoreCurrency = self.read(self.path(&["v1", "policy", "currency"])).await?;
        Ok(found.currency)
    }

    /// Sets or removes the currency of the store. Existing orders keep theirs. It gets two
    /// decimals; [`SetCurrency`](crate::request::SetCurrency) sets others.
    ///
    /// ```no_run
    /// # async fn example(store: pygmy_client::Client) -> Result<(), pygmy_client::ClientError> {
    /// store.set_currency(Some("EUR")).await?;
    /// # Ok(())
    /// # }
    /// ```
    pub async fn set_currency(&self, code: Option<&str>) -> Result<Option<String>, ClientError> {
        let (url, key) = (self.path(&["v1", "policy", "currency"]), self.unused_key());
        let wanted = StoreCurrency::new(code.map(str::to_owned));
        let set: StoreCurrency =
            self.write(Method::PUT, url, &wanted, Precondition::None, &key).await?;
        Ok(set.currency)
    }

    /// Turns maintenance mode on or off for the whole cluster. While it is on, writes are refused
    /// and reads continue.
    ///
    /// ```no_run
    /// # async fn example(store: pygmy_client::Client) -> Result<(), pygmy_client::ClientError> {
    /// assert!(store.set_maintenance(true).await?.on);
    /// # Ok(())
    /// # }
    /// ```
    pub async fn set_maintenance(&self, on: bool) -> Result<Maintenance, ClientError> {
        self.set_maintenance_with_key(on, &self.unused_key()).await
    }

    /// [`Client::set_maintenance`] with the caller's own idempotency key.
    pub async fn set_maintenance_with_key(
        &self,
        on: bool,
        key: &str,
    ) -> Result<Maintenance, ClientError> {
        let url = self.path(&["v1", "cluster", "maintenance"]);
        self.write(Method::POST, url, &Maintenance { on }, Precondition::None, key).await
    }

    /// The members by name in the form of the legacy API: 1 if a member is up, else 0.
    pub async fn heartbeat(&self) -> Result<BTreeMap<String, u8>, ClientError> {
        self.read_default(self.path(&["heartbeat", ""])).await
    }

    /// [`Client::verify`] with all fields.
    pub async fn verification(&self) -> Result<VerificationReport, ClientError> {
        self.read_default(self.path(&["v1", "verify"])).await
    }
}

/// The policy of a reply, with the version in its ETag. An ETag that cannot be parsed gives version
/// 0, which no policy has: a conditional write with it is refused, not applied blindly.
fn policy_from(url: &Url, reply: &Reply, key: Option<&str>) -> Result<PolicyInForce, ClientError> {
    let policy = decode(url, reply, key)?;
    Ok(PolicyInForce { version: reply.etag.unwrap_or(0), policy })
}

/// The policy, with its version.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PolicyInForce {
    /// The log index of its last change.
    pub version: u64,
    /// The settings.
    pub policy: Policy,
}
