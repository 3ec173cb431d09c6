// Frontdesk's own logo.

export function FrontdeskLogo() {
  return (
    <svg class="frontdesk-logo" viewBox="0 0 32 32" width="28" height="28" aria-hidden="true">
      <rect width="32" height="32" rx="8" fill="var(--accent)" />
      <path d="M7 8.5h18v12H15.5L10.5 25v-4.5H7z" fill="var(--on-accent)" />
    </svg>
  );
}
