// The main field of a search.

import type { ComponentChildren } from "preact";
import { SearchIcon } from "../../ui/icons";
import { MAX_FILTER_LENGTH } from "./chat-filter";
import { moveFocusByArrows } from "./result-list";

interface SearchFieldProps {
  label: string;
  placeholder: string;
  value: string | undefined;
  onChange(value: string): void;
  onSubmit(): void;
  /** Buttons beside the field. */
  children?: ComponentChildren;
}

export function SearchField(props: SearchFieldProps) {
  const submit = (event: SubmitEvent) => {
    event.preventDefault();
    props.onSubmit();
  };
  return (
    <form class="history-search icon-field" onSubmit={submit}>
      <SearchIcon />
      <input
        type="search"
        dir="auto"
        aria-label={props.label}
        placeholder={props.placeholder}
        maxLength={MAX_FILTER_LENGTH}
        value={props.value ?? ""}
        onInput={(event) => props.onChange(event.currentTarget.value)}
        onKeyDown={moveFocusByArrows}
      />
      {props.children}
    </form>
  );
}
