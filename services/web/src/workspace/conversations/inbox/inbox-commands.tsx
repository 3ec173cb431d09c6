// The commands of the inbox that work on every page.

import { SearchIcon, SquarePenIcon, TagsIcon } from "lucide-preact";
import { useState } from "preact/hooks";
import { useCommands } from "../../navigation/commands";
import { lazyComponent } from "../../navigation/lazy";
import { navigate, routeHref } from "../../navigation/router";
import { useWorkspace } from "../../store/use-workspace";
import { t } from "./texts";
import { listViews } from "./views";

const NewConversationDialog = lazyComponent(() => import("../composer/new-conversation-dialog"));
const RenameTagDialog = lazyComponent(() => import("../tags/rename-tag-dialog"));

export function InboxCommands() {
  const store = useWorkspace();
  const [isWriting, setWriting] = useState(false);
  const [isRenaming, setRenaming] = useState(false);
  const views = listViews(store)
    .filter((view) => !view.isUnlisted)
    .map(({ id, title, Icon, keys }) => {
      const run = () => navigate(routeHref(["inbox", id]));
      return { id: `view-${id}`, title, keys: keys ? [keys] : [], Icon, run };
    });
  useCommands(t("views"), views);
  const write = () => setWriting(true);
  const search = () => navigate(routeHref(["search"]));
  useCommands(t("inbox"), [
    store.mayEdit && {
      id: "new-conversation",
      title: t("newConversation"),
      keys: ["c"],
      Icon: SquarePenIcon,
      run: write,
    },
    { id: "search", title: t("search"), keys: ["/"], Icon: SearchIcon, run: search },
    store.isSupervisor && {
      id: "rename-tag",
      title: t("renameTag"),
      Icon: TagsIcon,
      run: () => setRenaming(true),
    },
  ]);
  if (isRenaming) return <RenameTagDialog close={() => setRenaming(false)} />;
  return isWriting && <NewConversationDialog close={() => setWriting(false)} />;
}
