// The part that the clients of one wait play in a script.

export interface Story {
  /** Called in the wait's phase. A disturbance can block it for good. */
  during(): Promise<unknown>
  /** Called when all nodes serve again. Returns the value of the fact. */
  after(): Promise<string>
}
