/** The conditions of a node group that only a started first node can check. Each throws a text for the operator. */
import { setTimeout as sleep } from 'node:timers/promises'
import type { Peer } from '@warren/cluster'
import type { Address, Config } from '@warren/config'
import type { Log } from '@warren/kernel'
import { additionalNodeName } from '@warren/kernel'
import { flagFor, hasCapability, type Metadata } from '@warren/model'
import { accepts } from '@warren/platform'

/** Kubernetes can cache the absence of a new pod's name for 30 seconds. */
const OWN_NAME_MS = 60_000
const RETRY_MS = 500

export function checkCluster({ nodeName, nodesPerMachine }: Config, metadata: Metadata): void {
  if (nodesPerMachine > 1 && !hasCapability(metadata.featureFlags, 'runsNodeGroups')) {
    throw new Error(
      `nodes_per_machine = ${nodesPerMachine} needs the feature flag ${flagFor('runsNodeGroups')}. Start with one node, and run "ctl enable_feature_flag ${flagFor('runsNodeGroups')}" first`,
    )
  }

  // A blank node would replace a stopped member of its name.
  for (let number = 2; number <= nodesPerMachine; number += 1) {
    const name = additionalNodeName(nodeName, number)
    if ([...metadata.allMembers()].some((member) => member.name === name && member.firstNode === undefined))
      throw new Error(`nodes_per_machine = ${nodesPerMachine} needs the node name ${name}, which another member has`)
  }
}

/** A single node works with any host in its name, but the nodes of a group connect to it. */
export async function checkOwnAddress({ host, clusterPort: port }: Peer, log: Log, signal: AbortSignal): Promise<void> {
  const deadlineMs = performance.now() + OWN_NAME_MS
  for (let attempt = 1; !(await accepts(port, host)); attempt += 1) {
    if (attempt === 1) log.warn('node group: waiting until the host in the node name is reachable', { host, port })
    if (performance.now() > deadlineMs) {
      throw new Error(
        `nodes_per_machine: the nodes cannot connect to each other at ${host}:${port}. The host in the node name must resolve to an address of the inter-node listener`,
      )
    }
    await sleep(RETRY_MS, undefined, { signal })
  }
}

/** The kernel would let two groups of one user share a port, and give each of them some of the clients. */
export async function checkPortsUnused(addresses: readonly Address[]): Promise<void> {
  for (const { host = '::', port } of addresses) {
    if (await accepts(port, host))
      throw new Error(`client port ${port} is in use; stop the process that uses it or choose another port`)
  }
}
