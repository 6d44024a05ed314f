//! What the name of a column of units says about them.

use crate::{folded, names::is_in};

/// The units that a column has.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Units {
    Counted,
    Delivered,
    /// `Quantity`: whatever the file is about.
    Plain,
    /// `On hand`: a count, or what the books expected.
    OnHand,
    /// `Ordered`, `Available`, `Cases` and the like.
    Other,
}

/// Words that say only that a column has units, the longer ones first.
const PLAIN: &str = "quantity quantite cantidad stuckzahl anzahl aantal pieces menge units stuck \
                     qty qte pcs stk";
const COUNTED: &str = "counted count recount finalcount stockcount countedstock physical \
                       physicalcount physicalstock actual actualcount actualstock onhandnew \
                       gezahlt gezahlte zahl ist istbestand zahlbestand compte comptee contado \
                       contada geteld";
const DELIVERED: &str = "delivered received shipped ship supplied accepted delivery geliefert \
                         gelieferte liefer erhalten livree recue recibido recibida entregada \
                         geleverd ontvangen";
const ON_HAND: &str = "stock onhand instock stockonhand stocklevel currentstock inventory bestand \
                       lagerbestand auflager enstock inventario voorraad opvoorraad";
/// Parts of other names of units.
const OTHER: &str = "stock onhand available expected ordered bestellt bestand soll case carton \
                     karton pack boxes damaged rejected";
const ORDERED: &str = "ordered order toorder onorder po expected bestellt bestellte bestell \
                       commande commandee pedida pedido besteld ordinata";

/// Whether a name is like `Qty ordered`. `Order` alone is the number of one.
pub(crate) fn is_ordered(name: &str) -> bool {
    let name = folded(name);
    is_in(ORDERED, &without_plain_words(&name)) && !is_in("order po commande pedido", &name)
}

/// Whether a name is like `Cases ordered`, too.
pub(crate) fn may_be_ordered(name: &str) -> bool {
    is_ordered(name) || ["order", "bestell"].iter().any(|part| folded(name).contains(part))
}

fn without_plain_words(name: &str) -> String {
    PLAIN.split(' ').fold(name.to_owned(), |rest, word| rest.replacen(word, "", 1))
}

impl Units {
    pub(crate) fn of(name: &str) -> Option<Self> {
        let name = folded(name).replace(|c: char| c.is_ascii_digit(), "");
        let rest = without_plain_words(&name);
        // Alone, these are the number of a note, a time or a kind of product.
        if is_in("delivery ship physical", &name) {
            return None;
        }
        let lists =
            [(COUNTED, Self::Counted), (DELIVERED, Self::Delivered), (ON_HAND, Self::OnHand)];
        match lists.into_iter().find(|(names, _)| is_in(names, &rest)) {
            Some((_, units)) => Some(units),
            None if rest.is_empty() => (!name.is_empty()).then_some(Self::Plain),
            None => (rest != name || OTHER.split(' ').any(|part| name.contains(part)))
                .then_some(Self::Other),
        }
    }
}
