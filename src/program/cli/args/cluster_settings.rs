//! Arguments of `pygmy cluster settings`.

use clap::Args;

use super::Reading;

#[derive(Debug, Args)]
#[command(after_help = "Examples:
  pygmy cluster settings
  pygmy cluster settings --set require_token=true --token-file ops.token
  pygmy cluster settings --set backup_to=s3://shop/backups --set encrypt_to=none
  pygmy cluster settings --set backup_to=none
  pygmy cluster settings --set preferred_leaders=node1,node2
Keys: require_token, backup_to, backup_interval_s, archive_to, keep_days, encrypt_to,
require_backup, channel_silence_days, preferred_leaders. Commas separate the age recipients of
encrypt_to and the members of preferred_leaders; none removes a target or a preference, or declines
encryption. A target needs a recipient, or encrypt_to=none.")]
pub(in crate::cli) struct Settings {
    /// Change a setting; can be repeated
    #[arg(long, value_name = "KEY=VALUE")]
    pub(in crate::cli) set: Vec<String>,
    #[command(flatten)]
    pub(in crate::cli) reading: Reading,
}
