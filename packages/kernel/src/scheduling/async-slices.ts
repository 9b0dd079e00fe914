/** The loop for asynchronous code. It waits once per slice, so an item costs no promise (decision 0056). */

/** Longer than a synchronous slice, because all requests of an entry point together get only one per turn. */
export const ASYNC_SLICE_US = 2_000

/** The estimated CPU time of one item, in microseconds. */
export const ITEM_US = {
  /** Checking that a byte is part of valid UTF-8. */
  textByte: 1 / 128,
  /** One comparison of a sort. */
  comparison: 0.1,
  /** Searching a name for a text. */
  nameMatch: 0.2,
  /** Converting a message of a stream. */
  streamMessage: 1,
  /** Reading a few fields of a queue's record or statistics. */
  queueRecord: 2,
  /** Writing or merging a line of Prometheus metrics. */
  metricLine: 2,
  /** Deriving a queue's findings or its sort key. */
  queueAnalysis: 4,
  /** Sending a row to ctl. */
  sentRow: 4,
  /** Building the row of a connection, channel or consumer. */
  clientRow: 8,
  /** Validating, comparing or renaming an object of a definitions file. */
  definition: 8,
  /** Collecting the statistics of a queue on its leader. */
  queueStatistics: 16,
  /** Building an object of the HTTP API. */
  apiObject: 20,
  /** Applying an object of a definitions file to a copy of the metadata. */
  triedDefinition: 20,
} as const

/** For work that takes its items as one batch. */
export function itemsPerSlice(itemUs: number): number {
  return Math.ceil(ASYNC_SLICE_US / itemUs)
}

/**
 * The slices of one operation, which may consist of several loops. A loop whose body awaits, yields or returns cannot
 * use `each`, and makes the same three calls itself.
 */
export class AsyncSlices {
  readonly #nextSlice: () => Promise<void>
  #spentUs = 0

  constructor(nextSlice: () => Promise<void>) {
    this.#nextSlice = nextSlice
  }

  /** Never waits between taking an item and visiting it, so `items` may be a collection that changes. */
  async each<Item>(items: Iterable<Item>, itemUs: number, visit: (item: Item) => void): Promise<void> {
    for (const item of items) {
      visit(item)
      this.charge(itemUs)
      if (this.isUsedUp) await this.next()
    }
  }

  async map<From, To>(items: Iterable<From>, itemUs: number, change: (item: From) => To): Promise<To[]> {
    const changed: To[] = []
    await this.each(items, itemUs, (item) => changed.push(change(item)))
    return changed
  }

  charge(us: number): void {
    this.#spentUs += us
  }

  get isUsedUp(): boolean {
    return this.#spentUs >= ASYNC_SLICE_US
  }

  next(): Promise<void> {
    this.#spentUs = 0
    return this.#nextSlice()
  }
}
