/** What every authentication backend needs from the node. */
import type { Clock, Log } from '@warren/kernel'

export interface BackendDependencies {
  readonly clock: Clock
  readonly log: Log
  /** How long a connection uses an authorization result before the backend is asked again. */
  readonly holdsMs: number
  /** Invalidates cached routes, which include the permission to publish. Call it when a permission ends. */
  readonly changed: () => void
}
