// Asks before an action that cannot be undone, and drives the background work while it is shown.

const RETRY_MS = 5000;

for (const form of document.querySelectorAll(".pygmy-button")) {
  form.addEventListener("submit", (event) => {
    if (form.dataset.question && !confirm(form.dataset.question)) event.preventDefault();
  });
}

async function work(form) {
  let progress;
  try {
    const reply = await fetch(form.action, { method: "POST", body: new FormData(form) });
    progress = await reply.json();
  } catch (error) {
    progress = { text: error.message, hasFailed: true };
  }
  if (progress.text === null) return location.reload();
  form.querySelector("[role=status] :last-child").textContent = progress.text;
  setTimeout(() => work(form), progress.hasFailed ? RETRY_MS : 0);
}

const progressForm = document.getElementById("pygmy-progress");
if (progressForm) work(progressForm);
