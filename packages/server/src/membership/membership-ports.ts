/** Connects `OwnMembership` to the configuration, the inter-node port, the node registry and the clock. */

import { setTimeout as sleep } from 'node:timers/promises'
import type { Config } from '@warren/config'
import { type Log, type NodeName, ok, type Result } from '@warren/kernel'
import type { MemberRole } from '@warren/model'
import type { JoinOutcome, JoinRefusal } from '@warren/operations'
import { resolves } from '@warren/platform'
import { findNode } from '@warren/rpc/client'
import { isTransient, type MembershipPorts, type OwnMembership } from '../lifecycle/own-membership.ts'
import { type InterNode, localMember, newIdentity } from './identity.ts'

interface MembershipDependencies {
  readonly config: Config
  readonly interNode: InterNode
  readonly log: Log
}

export function membershipPorts({ config, interNode, log }: MembershipDependencies): MembershipPorts {
  return {
    allowsRamNode: config.allowsRamNode,
    lanes: { ask: (...question) => interNode.control.ask(...question) },
    log,
    newIdentity: (role, contacts) => newIdentity(config.nodeName, role, contacts),
    describe: (identity) => localMember(identity, { config, interNode }),
    identify: (self) => interNode.identify(self),
    async locate(node) {
      const found = await findNode(node)
      if (!found.ok) return found
      const { host, port, expectedName } = found.value
      return ok({ host, clusterPort: port, expectedName })
    },
    resolves,
  }
}

const JOIN_RETRY_MS = 250

/** Joins the cluster of `seed`, and waits briefly for a seed that may still be starting. */
export async function joinWithRetries(
  membership: Pick<OwnMembership, 'join'>,
  { seed, role }: { readonly seed: NodeName; readonly role: MemberRole },
  { log, joinPatienceMs }: { readonly log: Log; readonly joinPatienceMs: number },
): Promise<Result<JoinOutcome, JoinRefusal>> {
  const deadlineMs = performance.now() + joinPatienceMs
  let joined = await membership.join(seed, role)
  while (!joined.ok && isTransient(joined.error) && performance.now() < deadlineMs) {
    await sleep(JOIN_RETRY_MS)
    joined = await membership.join(seed, role)
  }
  if (!joined.ok) log.error('node could not join a cluster', { seed, ...joined.error })
  return joined
}
