/**
 * The estimated cost of work. A unit is about a quarter of a microsecond of CPU time: enqueueing a message in one more
 * queue, or evaluating one binding.
 */

export const UNITS_PER_MS = 4096

/** The work that is done without interruption. A quiet client waits for a few slices at most. */
export const SLICE_UNITS: number = UNITS_PER_MS / 2

export const WORK = {
  /** Checking and routing a message, without its targets. */
  publish: 2,
  /** The same for a message that the broker publishes to one queue, usually with new headers. */
  internalPublish: 8,
  target: 1,
  binding: 1,
  /** Sending a message to the replicas of its queue. */
  replication: 4,
  delivery: 2,
  settlement: 1,
  /** A record from another node, without its targets. */
  record: 1,
  /** Storing a note of a queue. */
  note: 4,
  /** A declaration, subscription or other request of a channel. */
  request: 32,
  /** Encoding the headers of an event. */
  event: 32,
  /** Removing a consumer of a closing channel from its queue. */
  consumerRemoval: 8,
  /** A system call that reads a socket. */
  socketCall: 32,
  /** A write to a socket. It is made after the timed work, so its whole cost must be counted. */
  socketWrite: 96,
  /** Creating the objects of an idle queue. */
  queueOpening: 128,
  /** Creating the dormant form of a queue, without its messages. */
  dormantQueue: 32,
  /** Appending a message to a dormant queue, with the notes that its first message needs. */
  dormantTarget: 8,
  /** Evaluating a short selector on a message with few headers. */
  selector: 16,
} as const

/** Copying this many bytes within the process. */
export function copyUnits(bytes: number): number {
  return bytes >>> 10
}

/** Parsing or decompressing this many bytes. */
export function scanUnits(bytes: number): number {
  return bytes >>> 8
}

/** Receiving this many bytes from the network and parsing them. */
export function inputUnits(bytes: number): number {
  return WORK.socketCall + scanUnits(bytes)
}
