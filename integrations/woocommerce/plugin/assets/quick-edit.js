// Copies the stock that the list shows into the form of Quick Edit, before WordPress clones it.

document.getElementById("the-list").addEventListener(
  "click",
  (event) => {
    const stock = event.target.closest(".editinline")?.closest("tr").querySelector(".hidden .stock");
    if (stock) {
      document.querySelector("#inline-edit [name=pygmy_shown_stock]").value = stock.textContent;
    }
  },
  { capture: true },
);
