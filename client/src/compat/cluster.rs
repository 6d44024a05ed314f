//! The cluster.

use std::collections::BTreeMap;

use reqwest::Method;

use crate::{
    Client, ClientError, PolicyInForce, Precondition,
    api::{
        Cluster, ClusterStatus, FeatureLevel, Maintenance, MemberChange, Policy, StoreCurrency,
        Verification, VerificationReport,
    },
    request::{
        ChangeMember, GetCluster, GetPolicy, Parts, RaiseLevel, Request, SetMaintenance, SetPolicy,
        Verify,
    },
};

#[doc(hidden)]
impl Client {
    /// The members of the cluster, as the replying node knows them.
    pub async fn cluster(&self) -> Result<Cluster, ClientError> {
        Ok(self.execute(Parts::like(GetCluster::new())).await?)
    }

    /// Lets the replying node verify its own state.
    pub async fn verify(&self) -> Result<Verification, ClientError> {
        Ok(self.execute(Parts::like(Verify::new())).await?)
    }

    /// [`Client::cluster`] with all fields.
    pub async fn cluster_status(&self) -> Result<ClusterStatus, ClientError> {
        Ok(self.execute(GetCluster::new()).await?)
    }

    /// Raises the feature level of the cluster, by default to the highest that the replying node
    /// supports, and returns the level in force. Idempotent.
    pub async fn raise_level(&self, level: Option<u8>) -> Result<u8, ClientError> {
        Ok(self.execute(RaiseLevel::new(&FeatureLevel::new(level))).await?.level.unwrap_or(1))
    }

    /// Changes a member, and returns the cluster afterwards. A repeated change has no effect; a
    /// repeated removal is refused with `not_found`.
    pub async fn change_member(&self, change: &MemberChange) -> Result<ClusterStatus, ClientError> {
        Ok(self.execute(ChangeMember::new(change)).await?)
    }

    /// The policy, which holds the replicated settings.
    pub async fn policy(&self) -> Result<PolicyInForce, ClientError> {
        Ok(self.execute(GetPolicy::new()).await?)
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
        self.execute_if(SetPolicy::new(policy), condition, key).await
    }

    /// The currency of the store, an ISO 4217 code.
    pub async fn currency(&self) -> Result<Option<String>, ClientError> {
        let request = Parts::<StoreCurrency>::new(Method::GET, &["policy", "currency"]);
        Ok(self.execute(request).await?.currency)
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
        let request = Parts::<StoreCurrency>::new(Method::PUT, &["policy", "currency"]);
        Ok(self.execute(request.body(&StoreCurrency::new(code.map(str::to_owned)))).await?.currency)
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
        Ok(self.execute(SetMaintenance::new(on).with_key(key)).await?)
    }

    /// The members by name in the form of the legacy API: 1 if a member is up, else 0.
    pub async fn heartbeat(&self) -> Result<BTreeMap<String, u8>, ClientError> {
        Ok(self.execute(Parts::legacy(&["heartbeat"])).await?)
    }

    /// [`Client::verify`] with all fields.
    pub async fn verification(&self) -> Result<VerificationReport, ClientError> {
        Ok(self.execute(Verify::new()).await?)
    }
}
