/** How large a backlog may become, so that the log can hold it and recover it. The node blocks publishers beyond that. */

/**
 * The memory that recovery needs for each message of each queue, beyond what the open queue needs: 13 bytes in the tables
 * of the scan, 20 in `RecoveredQueue`, and a margin. The tables are freed only by a later garbage collection.
 */
const RECOVERY_BYTES_PER_REFERENCE = 34
/** The searches in the arrays of a recovered queue add two offsets in 32 bits. */
const REFERENCES_MAX = 2_000_000_000
/** V8 throws when a `Map` of over 2^23 entries has to grow. A message above 64 KiB has a page of its own. */
const PAGES_MAX = 8_000_000

/** `references` counts each message once for each queue or replica that has it. */
export function recoveryBytesFor(references: number): number {
  return references * RECOVERY_BYTES_PER_REFERENCE
}

/** Whether more messages would soon exceed a limit that no amount of memory raises. */
export function isAtLimit(references: number, pages: number): boolean {
  return references >= REFERENCES_MAX || pages >= PAGES_MAX
}
