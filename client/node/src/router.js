// Gives each batch of one topic to the session of its partition's leader, or to the shared one. A core: no sockets,
// timers or clock. A Sender owns it, and calls `flow` after each event.
//
// Invariants:
// 1. A record is in the backlog or in one session, until it has its one result.
// 2. At most one session has batches of a partition, and they are older than those in the backlog. So the order holds
//    across sessions, although each has its own producer id.
// 3. A session keeps a batch between two streams only if it, or a later one of its partition, might be stored.
// 4. The shared session says which topic has the name, and which cluster it is in. Sessions of another topic get no
//    batch, and their layouts don't count.
/** @import { Place } from '../index.js' */
/** @import { Lane, Limits } from './backlog.js' */
/** @import { Batch, Entry } from './batch.js' */
/** @import { Failure } from './errors.js' */
/** @import { Layout, ProduceSessionResponse } from './messages.js' */
import { parseAddress } from './address.js';
import { Backlog, UNPLACED } from './backlog.js';
import { CatamaranError } from './errors.js';
import { LeaderRoute, Route } from './route.js';
import { Session } from './session.js';

// A partition that can't take records at present ends its stream. It then rests, so that the others get through.
const REST_MS_MIN = 25;
const REST_MS_MAX = 1_000;
const REST_MEMORY_MS = 3_000; // if it fails again so soon after a rest, the next one is twice as long

/** @template {Entry} E */
export class Router {
  /** @type {Set<Route<E>>} the shared one, one for each leader of the layout, and former leaders that are still in use */
  routes = new Set();
  #topic;
  #deliveryTimeoutMs;
  #writeToLeaders;
  #settle;
  /** @type {Backlog<E>} */
  #backlog;
  #shared;
  /** @type {Map<number, LeaderRoute<E>>} by broker id */
  #leaders = new Map();

  // What the brokers have said of the topic.
  #clusterId = '';
  /** @type {string | undefined} */
  #topicId;
  #partitionCount = 0;
  #revision = -1;
  /** @type {Map<number, LeaderRoute<E>>} by partition */
  #layout = new Map();
  #isMisplaced = false; // whether records still have their partitions from an earlier topic of this name

  /**
   * @param {string} topic
   * @param {Limits & { writeToLeaders: boolean }} limits
   * @param {(entry: E, result: Place | CatamaranError) => void} settle runs exactly once for each record
   */
  constructor(topic, limits, settle) {
    this.#topic = topic;
    this.#deliveryTimeoutMs = limits.deliveryTimeoutMs;
    this.#writeToLeaders = limits.writeToLeaders;
    this.#settle = settle;
    this.#backlog = new Backlog(limits);
    this.#shared = new Route(new Session(topic, settle));
    this.routes.add(this.#shared);
  }

  get hasRecords() {
    return this.#sessionsHaveRecords || [...this.#backlog.lanes.values()].some(({ batches }) => batches.length > 0);
  }

  /**
   * Returns the batch that has the record now.
   * @param {E} entry
   * @param {number} now
   */
  add(entry, now) {
    return this.#backlog.add(entry, now);
  }

  /** @param {number} now the records so far are sent without waiting for more */
  flush(now) {
    this.#backlog.flush(now);
  }

  /**
   * Sends all that can go now. Returns when more can go without another event.
   * @param {number} now
   * @param {(route: Route<E>, batch: Batch<E>) => void} write to the route's stream
   */
  flow(now, write) {
    const drain = (/** @type {Route<E>} */ route) => {
      for (let batch; (batch = route.session.take());) write(route, batch);
    };
    for (const route of this.routes) {
      route.isNeeded = false;
      drain(route);
    }
    // A batch waits for more records only while others are on their way.
    const idle = new Set([...this.routes].filter(({ session }) => !session.hasRecords));
    const { lanes } = this.#backlog;
    /** @type {Set<Route<E>> | undefined} the later lanes wait behind a large batch that has no room there */
    let reserved;
    let nextAt = Infinity;
    for (const lane of lanes.values()) {
      const { partition, batches: [batch] } = lane;
      if (!batch) {
        if (!lane.route?.session.holds(partition)) lanes.delete(partition);
        continue;
      }
      const route = this.#routeOf(partition);
      route.isNeeded = (this.#layout.get(partition) ?? route).isNeeded = true;
      if (reserved?.has(route) || !this.#belongsTo(lane, route)) continue;
      if (!route.session.hasRoomFor(batch)) {
        // While a stalled partition keeps the large batch out, it gains nothing if the others wait.
        const until = route.session.isLarge(batch) && !route.session.holds(partition) ? route.session.stalledAt(now) : now;
        if (until > now) {
          (reserved ??= new Set()).add(route);
          nextAt = Math.min(nextAt, until);
        }
        continue;
      }
      const filledAt = idle.has(route) ? now : this.#backlog.dueAt(lane, route.session.unanswered(partition));
      const dueAt = Math.max(filledAt, lane.rest?.until ?? now);
      if (dueAt > now) {
        nextAt = Math.min(nextAt, dueAt);
        continue;
      }
      lane.route = route;
      route.usedAt = now;
      route.session.add(this.#backlog.shift(lane));
      drain(route);
      lanes.delete(partition); // the lanes take turns: this loop comes to it again, after all others
      lanes.set(partition, lane);
    }
    return nextAt;
  }

  /**
   * Throws if the stream must be canceled.
   * @param {Route<E>} route
   * @param {ProduceSessionResponse} response
   */
  onResponse(route, response) {
    route.onResponse(response);
    const { opened, cluster_id: clusterId, layout } = response;
    if (opened && route === this.#shared) this.#learnTopic(clusterId, opened.topic_id);
    if (route.session.topicId === this.#topicId) {
      this.#partitionCount = Math.max(this.#partitionCount, response.partition_count);
      if (layout && layout.revision > this.#revision) this.#learnLayout(layout);
    }
    this.#place();
  }

  /**
   * The route's stream has ended, or couldn't be opened.
   * @param {Route<E>} route
   * @param {Failure | undefined} failure
   * @param {number} now
   */
  onEnd(route, failure, now) {
    const hadOpened = route.session.hasOpened;
    const refusal = route.onEnd(failure, now);
    route.isNeeded = false;
    this.#backlog.putBack(route.session.release());
    if (hadOpened && failure instanceof CatamaranError && failure.retriable) this.#maybeRest(failure, now);
    if (refusal) this.#failBatches(({ partition }) => this.#routeOf(partition) === route, () => refusal);
    this.#place();
    this.#forgetFormerLeaders();
  }

  /**
   * Fails the records whose delivery timeout has passed. Returns the routes whose streams the owner must cancel.
   * @param {number} now
   */
  expire(now) {
    const isLate = (/** @type {Batch<E>} */ batch) => batch.createdAt + this.#deliveryTimeoutMs <= now;
    const late = [...this.routes].filter(({ session }) => session.has(isLate));
    for (const route of late) this.#abandon(route);
    this.#failBatches(isLate, (lane) => this.#timeoutOf(lane, now));
    this.#place();
    return late;
  }

  /**
   * Ends all sessions. The owner has ended their streams.
   * @param {CatamaranError} error for the records that surely weren't stored
   */
  failAll(error) {
    for (const route of this.routes) this.#abandon(route);
    this.#failBatches(() => true, () => error);
  }

  get #sessionsHaveRecords() {
    return [...this.routes].some(({ session }) => session.hasRecords);
  }

  /**
   * @param {number} partition
   * @returns {Route<E>}
   */
  #routeOf(partition) {
    const leader = this.#layout.get(partition);
    return leader?.isTrusted && leader.session.topicId === this.#topicId ? leader : this.#shared;
  }

  /**
   * @param {Lane<E>} lane
   * @param {Route<E>} route
   */
  #belongsTo({ partition, route: last }, route) {
    if (partition === UNPLACED || this.#isMisplaced) return false;
    return last === route || !last?.session.holds(partition); // invariant 2
  }

  /**
   * @param {string} clusterId
   * @param {string} topicId
   */
  #learnTopic(clusterId, topicId) {
    if (clusterId !== this.#clusterId || topicId !== this.#topicId) {
      this.#revision = -1;
      this.#layout.clear();
      this.#backlog.topicBatchBytes = 0;
    }
    if (topicId !== this.#topicId) {
      this.#isMisplaced = this.#topicId !== undefined;
      this.#partitionCount = 0;
    }
    this.#clusterId = clusterId;
    this.#topicId = topicId;
  }

  /** @param {Layout} layout */
  #learnLayout({ revision, batch_bytes_max: batchBytes, leaders }) {
    this.#revision = revision;
    this.#backlog.topicBatchBytes = batchBytes;
    this.#layout.clear();
    for (const { broker_id: id, address: text, partitions } of this.#writeToLeaders ? leaders : []) {
      const address = parseAddress(text, this.#clusterId);
      if (!address) continue;
      const leader = this.#leaders.get(id) ?? new LeaderRoute(new Session(this.#topic, this.#settle), id, address);
      leader.moveTo(address);
      this.#leaders.set(id, leader);
      this.routes.add(leader);
      for (const partition of partitions) this.#layout.set(partition, leader);
    }
    this.#forgetFormerLeaders();
  }

  #forgetFormerLeaders() {
    const current = new Set(this.#layout.values());
    for (const [id, leader] of this.#leaders) {
      if (current.has(leader) || !leader.isUnused) continue;
      this.#leaders.delete(id);
      this.routes.delete(leader);
    }
  }

  /** Lets the backlog choose partitions while an open stream keeps their number up to date. */
  #place() {
    if (this.#isMisplaced && !this.#sessionsHaveRecords) {
      this.#isMisplaced = false;
      this.#backlog.unplace();
    }
    const isKnown = [...this.routes].some(({ session }) => session.hasOpened && session.topicId === this.#topicId);
    this.#backlog.setPartitionCount(isKnown && !this.#isMisplaced ? this.#partitionCount : 0);
  }

  /**
   * @param {CatamaranError} cause has ended a stream, and might name a partition
   * @param {number} now
   */
  #maybeRest(cause, now) {
    const [number] = /\d+$/.exec(cause.metadata.partition ?? '') ?? []; // such as 3, or orders-3
    const lane = this.#backlog.lanes.get(Number(number));
    if (!lane) return;
    const ms = lane.rest && now - lane.rest.until < REST_MEMORY_MS ? Math.min(2 * lane.rest.ms, REST_MS_MAX) : REST_MS_MIN;
    lane.rest = { until: now + ms, ms, cause };
  }

  /** @param {Route<E>} route */
  #abandon({ session }) {
    session.abandon();
    this.#backlog.putBack(session.release());
  }

  /**
   * @param {Lane<E>} lane
   * @param {number} now
   */
  #timeoutOf({ partition, rest }, now) {
    const last = rest && now - rest.until < REST_MEMORY_MS ? rest.cause : this.#routeOf(partition).session.lastFailure;
    if (last instanceof CatamaranError && last.outcome === 'rejected') return last;
    const text = `No broker accepted records for ${this.#topic} within ${this.#deliveryTimeoutMs} ms.`;
    return new CatamaranError('DEADLINE_EXCEEDED', last ? `${text} Last error: ${last.message}` : text);
  }

  /**
   * Fails the first batches of each lane.
   * @param {(batch: Batch<E>) => boolean} fails
   * @param {(lane: Lane<E>) => CatamaranError} errorOf
   */
  #failBatches(fails, errorOf) {
    for (const lane of this.#backlog.lanes.values()) {
      for (let error; lane.batches.length > 0 && fails(lane.batches[0]);) {
        error ??= errorOf(lane);
        for (const entry of this.#backlog.shift(lane).entries) this.#settle(entry, error);
      }
    }
  }
}
