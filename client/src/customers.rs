//! The erasure of a customer, which takes several requests.

use reqwest::Method;

use crate::{
    Client, ClientError, Failure,
    api::{EraseCustomer, ErasedCustomer},
    attempts::without_assurance,
    request::{Parts, Request},
};

impl Client {
    /// Erases a customer's personal data from all orders and reservations. The cursor of the
    /// request is where to begin; the reply counts all changed records.
    pub async fn erase_customer(
        &self,
        erase: &EraseCustomer,
    ) -> Result<ErasedCustomer, ClientError> {
        let (mut part, mut all) = (erase.clone(), ErasedCustomer::default());
        loop {
            let request = Parts::new(Method::POST, &["customers", "erase"]).body(&part);
            let key = self.unused_key();
            let erased = self.execute(request.with_key(&key)).await.map_err(ClientError::from);
            let erased: ErasedCustomer = erased.map_err(|error| match error {
                // The earlier parts are applied.
                error if all.orders + all.reservations > 0 => {
                    let last = error.problem().map(|problem| without_assurance(&problem.detail));
                    let last = last.unwrap_or_else(|| "no reply".to_owned());
                    self.unknown(&key, Failure::Body(format!("a part is erased, then: {last}")))
                }
                error => error,
            })?;
            all.orders += erased.orders;
            all.reservations += erased.reservations;
            match erased.next_cursor {
                Some(cursor) => part.cursor = Some(cursor),
                None => return Ok(all),
            }
        }
    }
}
