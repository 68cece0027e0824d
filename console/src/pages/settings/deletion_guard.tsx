// Stops a change of settings that would delete records, until the user has seen what goes and has confirmed it.
import type { PreviewDeletionResponse } from "catamaran/v1";
import { useState } from "preact/hooks";
import { ApiError, call, type Fields } from "../../api/client";
import { TIMEOUT_MS } from "../../api/poll";
import { ClusterLoss, isRefused, isWorse, TopicLoss, UnknownLoss } from "../topics/loss";

export type Question = Fields<"TopicService/PreviewDeletion">;

/** The change itself would fail in the same way. */
const REFUSALS = ["INVALID_CONFIG", "INVALID_ARGUMENT", "UNKNOWN_TOPIC"];

interface Finding {
  /** The question as JSON. A finding counts only while the form has the same values. */
  key: string;
  /** Counts the findings of a dialog. */
  number: number;
  preview?: PreviewDeletionResponse;
  error?: ApiError;
}

/**
 * Returns properties for an Action, and the warning for its dialog. The broker is asked when the user saves, since a
 * value that is half typed is often a dangerous one. It's asked again when the user confirms, since the finding might
 * be old by then. Without a question, there is nothing to guard.
 */
export function useDeletionGuard(question?: Question) {
  const [last, setLast] = useState<Finding>();
  const key = JSON.stringify(question);
  const finding = last?.key === key ? last : undefined;
  const topic = question?.topics?.[0]?.topic;

  const check = async (signal: AbortSignal) => {
    if (!question) return true;
    const number = (last?.number ?? 0) + 1;
    try {
      const limited = AbortSignal.any([signal, AbortSignal.timeout(TIMEOUT_MS)]);
      const preview = await call("TopicService/PreviewDeletion", question, limited);
      if (!isWorse(preview, finding?.preview)) return true;
      setLast({ key, number, preview });
    } catch (thrown) {
      // In an outage, an operator must still be able to change a setting.
      const error = ApiError.of(thrown);
      if (REFUSALS.includes(error.reason)) throw error;
      if (finding) return true;
      setLast({ key, number, error });
    }
    return false;
  };

  const { preview, error } = finding ?? {};
  const isBlocked = isRefused(preview);
  const confirm = finding && !isBlocked ? (topic ?? "cluster") : undefined;
  const warning = finding && (
    <div role="alert" class="stack">
      <p>
        <strong>Nothing was saved.</strong> {confirm && "To save this value anyway, confirm it below."}
      </p>
      {preview && (topic ? <TopicLoss preview={preview} hasReasons /> : <ClusterLoss preview={preview} />)}
      {error && <UnknownLoss title="It isn't known whether this change deletes records" error={error} />}
    </div>
  );
  return { warning, check, isBlocked, confirm, confirmed: finding?.number };
}
