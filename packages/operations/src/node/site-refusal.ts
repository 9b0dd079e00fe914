/** The reasons why a running node handles no messages. */
import type { AppControl } from './node-control.ts'

const STANDBY_REFUSAL = 'this node belongs to the standby site, which serves no clients: use a node of the primary site'
const SWITCHOVER_REFUSAL = 'the cluster is switching over to its other site: try again when it has finished'

/** Undefined unless the node's site, or a switchover, keeps it from handling messages. */
export function siteRefusal(app: Pick<AppControl, 'isStandby' | 'metadata'>): string | undefined {
  if (app.isStandby) return STANDBY_REFUSAL
  return app.metadata.sites.switchover?.phase === 'paused' ? SWITCHOVER_REFUSAL : undefined
}
