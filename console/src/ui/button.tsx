import type { ComponentChildren } from "preact";
import { Icon, type IconName } from "./icon";

export type ButtonKind = "primary" | "danger" | "quiet";

export interface ButtonProps {
  icon?: IconName;
  kind?: ButtonKind;
  /** For screen readers, if the visible text isn't enough. */
  label?: string;
  disabled?: boolean;
  /** Without it, the button submits its form. */
  onClick?: () => void;
  children?: ComponentChildren;
}

export const Button = ({ icon, kind, label, disabled, onClick, children }: ButtonProps) => (
  <button
    type={onClick ? "button" : "submit"}
    class={`button ${kind ?? ""}`}
    aria-label={label}
    title={children ? undefined : label}
    disabled={disabled}
    onClick={onClick}
  >
    {icon && <Icon name={icon} />}
    {children}
  </button>
);
