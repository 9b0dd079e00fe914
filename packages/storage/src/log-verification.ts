/** Reads a log back from disk to find damage, which the log then reports as it does for any other read. */
export interface LogVerification {
  /**
   * Reads everything that the log has now, except for the parts that an earlier pass has read. It yields the size of each
   * read, so that the caller sets the pace. It returns false if the log has changed so that a part remains unread. Passes
   * must not overlap.
   */
  pass(): AsyncGenerator<number, boolean>
}
