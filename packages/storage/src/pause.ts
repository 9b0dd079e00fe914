/**
 * Recovery takes seconds, during which the process must still vote and answer heartbeats and `ctl`. Recovery therefore
 * awaits a `Pause` after every few milliseconds of work, and so does the checksum of a huge message.
 */
export type Pause = () => Promise<void>

export const NO_PAUSE: Pause = async () => undefined

/** The bytes read between two pauses. First access to memory dominates the cost: up to 5 µs per OS page. */
export const STEP_BYTES = 2 * 1024 * 1024
