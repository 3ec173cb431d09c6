// A short message that disappears by itself, for example about a failed action.

export function Toast({ store }: { store: { toastText: string | undefined } }) {
  return (
    <p class="toast" role="status" data-shown={store.toastText !== undefined}>
      {store.toastText}
    </p>
  );
}
