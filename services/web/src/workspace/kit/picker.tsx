// Chooses from a list by typing. The focus stays in the search field, and the arrows move the mark.

import { PlusIcon } from "lucide-preact";
import { type ComponentChildren, Fragment, type RenderableProps } from "preact";
import { useId, useLayoutEffect, useState } from "preact/hooks";
import { foldText } from "../../ui/text/fold-text";
import { Dialog } from "./dialog";
import { ItemContent } from "./menu";
import { Popover, type TriggerProps } from "./popover";
import { t } from "./texts";
import { containsTyped, usePinyin } from "./typed-match";

/** More rows would make typing slow. The search finds the others. */
const MAX_SHOWN_OPTIONS = 100;
/** The value of the row that adds the typed text. */
const NEW_OPTION = "\0new";

export interface PickerOption {
  value: string;
  label: string;
  hint?: ComponentChildren;
  leading?: ComponentChildren;
  keys?: string;
  /** Neighbours of the same group get one heading. */
  group?: string;
}

interface OptionListProps {
  label: string;
  placeholder?: string;
  options: readonly PickerOption[];
  value?: string | readonly string[];
  isLoading?: boolean;
  onPick(value: string): void;
  /** With this, the caller filters the options. */
  onSearch?(query: string): void;
  /** Lets the caller load further options, which the list still filters. */
  onType?(query: string): void;
  /** Offers to add a text that is no option yet. */
  create?(text: string): void;
  /** Runs before a choice takes effect. */
  close?(): void;
}

/** A picker with several values stays open after a choice. */
export function Picker(props: OptionListProps & TriggerProps & { children?: ComponentChildren }) {
  return (
    <Popover {...props} trigger={props.children}>
      {(close) => <OptionList {...props} close={Array.isArray(props.value) ? undefined : close} />}
    </Popover>
  );
}

type PickerDialogProps = OptionListProps & { title?: string; close(): void };

/** A dialog that closes with the choice. Its children stand below the options. */
export function PickerDialog(props: RenderableProps<PickerDialogProps>) {
  return (
    <Dialog title={props.title ?? props.label} layout="palette" close={props.close}>
      <OptionList placeholder={props.label} {...props} />
      {props.children}
    </Dialog>
  );
}

function useOptionSearch(props: OptionListProps) {
  const id = useId();
  const [query, setQuery] = useState("");
  // A value and not an index, so that results that arrive later do not move the mark.
  const [markedValue, setMarkedValue] = useState<string>();
  usePinyin(props.onSearch ? [] : props.options.map(({ label }) => label));
  const options = listOptions(props, query.trim());
  const marked = Math.max(
    0,
    options.findIndex((option) => option.value === markedValue),
  );
  useLayoutEffect(() => {
    document.getElementById(`${id}-${marked}`)?.scrollIntoView({ block: "nearest" });
  }, [marked, query]);
  // Each list begins with an empty field.
  useLayoutEffect(() => {
    props.onType?.("");
    return () => props.onType?.("");
  }, []);
  const search = (text: string) => {
    setQuery(text);
    setMarkedValue(undefined);
    props.onSearch?.(text);
    props.onType?.(text);
  };
  const pick = ({ value }: PickerOption) => {
    props.close?.();
    if (value === NEW_OPTION) props.create?.(query.trim());
    else props.onPick(value);
    if (query && !props.onSearch) search("");
  };
  const onKeyDown = (event: KeyboardEvent) => {
    const step = { ArrowDown: 1, ArrowUp: -1, Enter: 0 }[event.key];
    if (step === undefined) return;
    event.preventDefault();
    const option = options.at((marked + step) % options.length);
    if (step) setMarkedValue(option?.value);
    else if (option) pick(option);
  };
  return { id, query, options, marked, search, pick, onKeyDown, setMarkedValue };
}

export function OptionList(props: OptionListProps) {
  const { id, query, options, marked, search, pick, onKeyDown, setMarkedValue } =
    useOptionSearch(props);
  return (
    <div class="option-list">
      <input
        type="text"
        role="combobox"
        autofocus
        autocomplete="off"
        aria-label={props.label}
        aria-controls={id}
        aria-expanded={options.length > 0}
        aria-activedescendant={options[marked] && `${id}-${marked}`}
        placeholder={props.placeholder ?? t("search")}
        value={query}
        onInput={(event) => search(event.currentTarget.value)}
        onKeyDown={onKeyDown}
      />
      <div id={id} role="listbox" aria-label={props.label} hidden={options.length === 0}>
        {options.map((option, index) => (
          <Fragment key={option.value}>
            {option.group && option.group !== options[index - 1]?.group && (
              <div class="nav-heading" aria-hidden="true">
                {option.group}
              </div>
            )}
            <OptionRow
              id={`${id}-${index}`}
              option={option}
              isMarked={index === marked}
              isChosen={[props.value].flat().includes(option.value)}
              mark={setMarkedValue}
              pick={pick}
            />
          </Fragment>
        ))}
      </div>
      {options.length === 0 && (
        <p role="status">{t(props.isLoading ? "loading" : "nothingFound")}</p>
      )}
    </div>
  );
}

interface OptionRowProps {
  id: string;
  option: PickerOption;
  isMarked: boolean;
  isChosen: boolean;
  mark(value: string): void;
  pick(option: PickerOption): void;
}

function OptionRow({ id, option, isMarked, isChosen, mark, pick }: OptionRowProps) {
  return (
    <button
      type="button"
      id={id}
      class="menu-item"
      role="option"
      tabIndex={-1}
      aria-selected={isMarked}
      aria-checked={isChosen || undefined}
      onMouseDown={(event) => event.preventDefault()}
      onPointerMove={() => mark(option.value)}
      onClick={() => pick(option)}
    >
      <ItemContent {...option} checked={isChosen} />
    </button>
  );
}

export function listOptions(
  { options, onSearch, create }: Pick<OptionListProps, "options" | "onSearch" | "create">,
  text: string,
): PickerOption[] {
  const typedWords = onSearch || !text ? [] : text.split(/\s+/);
  const words = typedWords.map(foldText);
  const isStart = ({ label, group }: PickerOption) =>
    Number(!group && foldText(label).startsWith(words.join(" ")));
  const found = options
    .filter((option) => typedWords.every((word) => containsTyped(option.label, word)))
    .sort((a, b) => (words[0] ? isStart(b) - isStart(a) : 0))
    .slice(0, MAX_SHOWN_OPTIONS);
  if (!create || !text || options.some((option) => option.label === text)) return found;
  return [...found, { value: NEW_OPTION, label: t("create", { text }), leading: <PlusIcon /> }];
}
