import type { ActivityOrder, ActivityPage } from "catamaran/v1";
import { useParam } from "../lib/route";
import { PAGE_ROWS, useSkipped } from "../ui/table";

const ORDERS: Record<string, ActivityOrder> = { size: "ACTIVITY_ORDER_SIZE", load: "ACTIVITY_ORDER_LOAD" };

/** The part of a list that the URL asks for. The broker filters and sorts, so the list can have any length. */
export function useActivityPage(): ActivityPage {
  const order = ORDERS[useParam("order")] ?? "ACTIVITY_ORDER_UNSPECIFIED";
  return { contains: useParam("q"), order, skip: useSkipped(), size: PAGE_ROWS };
}
