//! The measured systems and their common operations.

use std::{path::PathBuf, time::Duration};

use anyhow::Result;
use pygmy_bench::{Fault, Items, Plan, prepare};

use crate::{
    channel::{cluster::ChannelCluster, old_store, orders::OldOrders},
    checkout::measure_checked,
    drop_sale, expiry,
    hello::Hello,
    measured::{Measured, measure},
    phase::{Instance, Route, SystemName, Work},
    pygmy_cluster::PygmyCluster,
    secured_cluster::SecuredCluster,
};
#[cfg(feature = "baselines")]
use crate::{
    etcd::Etcd,
    postgres::{Postgres, PostgresChannel},
    valkey::Valkey,
};

/// The settings with which all systems are started.
#[derive(Debug, Clone)]
pub(crate) struct StartSettings {
    /// The `pygmy` program.
    pub(crate) program: PathBuf,
    /// The directory for the data of all systems.
    pub(crate) directory: PathBuf,
    /// The timeout of one operation.
    pub(crate) timeout: Duration,
    pub(crate) items: Items,
    pub(crate) old_orders: u64,
    /// The directory for the backups of old stores.
    pub(crate) backups: PathBuf,
}

/// A running system.
pub(crate) enum System {
    Pygmy(Box<PygmyCluster>),
    SecuredPygmy(Box<SecuredCluster>),
    ChannelPygmy(Box<ChannelCluster>, OldOrders),
    Hello(Hello),
    #[cfg(feature = "baselines")]
    Etcd(Box<Etcd>),
    #[cfg(feature = "baselines")]
    Postgres(Box<Postgres>),
    #[cfg(feature = "baselines")]
    Valkey(Box<Valkey>),
}

impl System {
    pub(crate) async fn start(
        (name, instance): (SystemName, Instance),
        settings: &StartSettings,
    ) -> Result<Self> {
        let StartSettings { program, directory, timeout, items, old_orders, backups } = settings;
        let directory = directory.join(format!("{}-{}", name.name(), instance.name()));
        std::fs::create_dir_all(&directory)?;
        match name {
            SystemName::Pygmy | SystemName::Before if instance != Instance::Operations => {
                let mut backup = None;
                if instance == Instance::OldChannel {
                    backup =
                        Some(old_store::backup(program, backups, items.count, *old_orders).await?);
                }
                let backup = backup.as_deref();
                let cluster = SecuredCluster::start(
                    Vec::new(),
                    program,
                    &directory,
                    backup,
                    *items,
                    *timeout,
                )
                .await?;
                if instance == Instance::Checkouts {
                    return Ok(Self::SecuredPygmy(Box::new(cluster)));
                }
                Ok(Self::ChannelPygmy(
                    Box::new(ChannelCluster::new(cluster)),
                    OldOrders(*old_orders),
                ))
            }
            SystemName::Pygmy | SystemName::Before => {
                let cluster = PygmyCluster::start(program, &directory, *timeout).await?;
                Ok(Self::Pygmy(Box::new(cluster)))
            }
            SystemName::Hello => Ok(Self::Hello(Hello::start(*timeout)?)),
            #[cfg(feature = "baselines")]
            SystemName::Etcd => Ok(Self::Etcd(Box::new(Etcd::start(&directory, *timeout).await?))),
            #[cfg(feature = "baselines")]
            SystemName::Postgres | SystemName::PostgresUnits => {
                let mut postgres =
                    Postgres::start(&directory, instance, *old_orders, *items, *timeout).await?;
                postgres.has_unit_rows = name == SystemName::PostgresUnits;
                Ok(Self::Postgres(Box::new(postgres)))
            }
            #[cfg(feature = "baselines")]
            SystemName::Valkey => {
                Ok(Self::Valkey(Box::new(Valkey::start(&directory, *items, *timeout).await?)))
            }
            #[cfg(not(feature = "baselines"))]
            _ => anyhow::bail!(
                "this program was built without its client; run `cargo build --release --package \
                 pygmy-baselines --features baselines`"
            ),
        }
    }

    /// The version that the system reports.
    pub(crate) fn version(&self) -> String {
        match self {
            Self::Pygmy(_) | Self::SecuredPygmy(_) | Self::ChannelPygmy(..) | Self::Hello(_) => {
                env!("CARGO_PKG_VERSION").to_owned()
            }
            #[cfg(feature = "baselines")]
            Self::Etcd(etcd) => etcd.version.clone(),
            #[cfg(feature = "baselines")]
            Self::Postgres(postgres) => postgres.version.clone(),
            #[cfg(feature = "baselines")]
            Self::Valkey(valkey) => valkey.version.clone(),
        }
    }

    pub(crate) async fn prepare(&self, instance: Instance, items: Items) -> Result<()> {
        let prepared = match self {
            Self::ChannelPygmy(pygmy, _) if instance == Instance::OldChannel => {
                return pygmy.pass_skipped_numbers().await;
            }
            Self::ChannelPygmy(pygmy, _) => {
                pygmy.create_items().await?;
                if instance == Instance::Branches {
                    pygmy.open_branches().await?;
                }
                Ok(())
            }
            #[cfg(feature = "baselines")]
            Self::Postgres(_)
                if matches!(instance, Instance::NewChannel | Instance::OldChannel) =>
            {
                Ok(())
            }
            Self::Pygmy(pygmy) => prepare(&pygmy.direct, items, |_| {}).await,
            Self::SecuredPygmy(pygmy) => prepare(&pygmy.catalog, items, |_| {}).await,
            Self::Hello(_) => Ok(()),
            #[cfg(feature = "baselines")]
            Self::Etcd(etcd) => prepare(&etcd.target, items, |_| {}).await,
            #[cfg(feature = "baselines")]
            Self::Postgres(postgres) => prepare(&postgres.target, items, |_| {}).await,
            #[cfg(feature = "baselines")]
            Self::Valkey(_) => Ok(()),
        };
        prepared.map_err(|Fault { code, detail, .. }| {
            anyhow::anyhow!("cannot create the items: {detail} ({code})")
        })
    }

    pub(crate) async fn measure(
        &mut self,
        work: Work,
        plan: &Plan,
        holds: u32,
        customers: u32,
    ) -> Result<Measured> {
        match self {
            Self::Pygmy(pygmy) => match work {
                Work::Operations(Route::AnyNode) => measure(&pygmy.any_node, plan).await,
                Work::Operations(Route::Facade) => measure(&pygmy.through_facade, plan).await,
                _ => measure(&pygmy.direct, plan).await,
            },
            Self::SecuredPygmy(pygmy) => match work {
                Work::Expiry => expiry::measure(pygmy, plan, holds).await,
                Work::Drop => drop_sale::measure(pygmy, customers, plan.clients).await,
                Work::MinimalCheckouts => {
                    measure_checked(&pygmy.minimal_checkouts().await?, plan).await
                }
                Work::ChannelOrders => measure_checked(&pygmy.channel_orders().await?, plan).await,
                _ => measure_checked(&**pygmy, plan).await,
            },
            Self::ChannelPygmy(pygmy, old) => match work {
                Work::Channel(work) => pygmy.measure(work, plan, *old).await,
                _ => anyhow::bail!("this cluster takes only channel orders"),
            },
            Self::Hello(hello) => measure(&hello.target, plan).await,
            #[cfg(feature = "baselines")]
            Self::Etcd(etcd) => measure(&etcd.target, plan).await,
            #[cfg(feature = "baselines")]
            Self::Postgres(postgres) => match work {
                Work::Operations(_) => measure(&postgres.target, plan).await,
                Work::Channel(_) => postgres.measure_shop(&PostgresChannel(postgres), plan).await,
                _ => postgres.measure_shop(&**postgres, plan).await,
            },
            #[cfg(feature = "baselines")]
            Self::Valkey(valkey) => measure_checked(&**valkey, plan).await,
        }
    }

    pub(crate) async fn stop(self) -> Result<()> {
        match self {
            Self::Pygmy(pygmy) => pygmy.stop().await,
            Self::SecuredPygmy(pygmy) => pygmy.stop().await,
            Self::ChannelPygmy(pygmy, _) => pygmy.cluster.stop().await,
            Self::Hello(_) => Ok(()),
            #[cfg(feature = "baselines")]
            Self::Etcd(etcd) => etcd.stop().await,
            #[cfg(feature = "baselines")]
            Self::Postgres(postgres) => postgres.stop().await,
            #[cfg(feature = "baselines")]
            Self::Valkey(valkey) => valkey.stop().await,
        }
    }
}
