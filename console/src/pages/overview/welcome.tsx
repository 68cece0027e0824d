import { link } from "../../lib/route";
import { DialogButton } from "../../ui/dialog";
import { CreateTopic } from "../topics/topic_actions";

/** The first thing that the user of an empty cluster sees. */
export const Welcome = () => (
  <section class="card welcome">
    <div class="stack">
      <h2>Welcome aboard</h2>
      <p>This cluster has no topics yet. Your first record is a minute away.</p>
      <div class="row">
        <DialogButton kind="primary" icon="plus" text="Create your first topic">
          <CreateTopic suggestion="hello" />
        </DialogButton>
        <a href={link(["connect"])}>Connect a client</a>
      </div>
    </div>
    <ol>
      <li>Create a topic.</li>
      <li>Produce a record: here, with curl, or with any Kafka client.</li>
      <li>Watch it arrive, live.</li>
    </ol>
  </section>
);
