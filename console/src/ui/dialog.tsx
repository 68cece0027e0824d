import { type ComponentChildren, createContext } from "preact";
import { useContext, useId, useLayoutEffect, useRef, useState } from "preact/hooks";
import { Button, type ButtonProps } from "./button";

const CloseDialog = createContext(() => {});

/** Returns the function that closes the surrounding dialog. */
export const useClose = () => useContext(CloseDialog);

interface DialogButtonProps extends Omit<ButtonProps, "onClick"> {
  text?: string;
  /** The open dialog gets the page's new data. Only for a dialog whose action and target don't depend on that data. */
  followsPage?: boolean;
}

/**
 * Opens its children, which contain a Dialog. They exist only while it is open, so each time starts afresh. They keep the
 * properties that they had at the click, so a refresh of the page can't change what the user is about to confirm.
 */
export function DialogButton({ text, followsPage, children, ...button }: DialogButtonProps) {
  const [opened, setOpened] = useState<{ children: ComponentChildren }>();
  return (
    <>
      <Button {...button} onClick={() => setOpened({ children })}>
        {text}
      </Button>
      {opened && <Closing onClose={() => setOpened(undefined)}>{followsPage ? children : opened.children}</Closing>}
    </>
  );
}

/** For a Dialog that something other than a DialogButton opens. */
export const Closing = ({ onClose, children }: { onClose: () => void; children: ComponentChildren }) => (
  <CloseDialog.Provider value={onClose}>{children}</CloseDialog.Provider>
);

interface DialogProps {
  title: string;
  style?: "wide" | "drawer" | "palette";
  children: ComponentChildren;
}

/** A modal dialog. The browser keeps the focus inside it, closes it on Escape, and returns the focus afterwards. */
export function Dialog({ title, style, children }: DialogProps) {
  const element = useRef<HTMLDialogElement>(null);
  const close = useClose();
  const id = useId();
  useLayoutEffect(() => {
    const dialog = element.current;
    dialog?.showModal();
    dialog?.querySelector<HTMLElement>("input, select")?.focus();
    return () => dialog?.close();
  }, []);

  // A click beside a form doesn't close it: that would discard what the user has typed.
  const closedBy = style === "drawer" || style === "palette" ? "any" : "closerequest";
  return (
    <dialog ref={element} class={style} aria-labelledby={id} closedby={closedBy} onCancel={close}>
      <header>
        <h2 id={id}>{title}</h2>
        <Button kind="quiet" icon="close" label="Close" onClick={close} />
      </header>
      {children}
    </dialog>
  );
}
