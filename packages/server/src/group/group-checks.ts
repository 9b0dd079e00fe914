/** The conditions of a node group that only a started first node can check. Each throws a text for the operator. */
import { setTimeout as sleep } from 'node:timers/promises'
import type { Peer } from '@warren/cluster'
import type { Address, Config } from '@warren/config'
import type { Log } from '@warren/kernel'
import { additionalNodeName } from '@warren/kernel'
import type { Metadata } from '@warren/model'
import { accepts } from '@warren/platform'
import { MEMORY_USES } from '@warren/resources'
import { WORKING_WATERMARK_BYTES_MIN } from '../application/resource-monitor.ts'

/** Kubernetes can cache the absence of a new pod's name for 30 seconds. */
const OWN_NAME_MS = 60_000
const RETRY_MS = 500
const MIB = 1024 ** 2
/** The rest of the memory for definitions is for the reply queues and sessions of the clients that reconnect. */
const DEFINITIONS_PART_MAX = 0.9

export function checkCluster({ nodeName, nodesPerMachine }: Config, metadata: Metadata): void {
  // A blank node would replace a stopped member of its name.
  for (let number = 2; number <= nodesPerMachine; number += 1) {
    const name = additionalNodeName(nodeName, number)
    if ([...metadata.allMembers()].some((member) => member.name === name && member.firstNode === undefined))
      throw new Error(`nodes_per_machine = ${nodesPerMachine} needs the node name ${name}, which another member has`)
  }
}

/**
 * NODE-GROUP-7 A group grows only if each node's share of the watermark holds all definitions. Otherwise it would start
 * with a memory alarm, and refuse new queues. A group that does not grow always starts, because a stopped node cannot
 * delete definitions (DEFINITIONS-4).
 */
export function checkDefinitionsFit(
  { nodeName, nodesPerMachine }: Config,
  metadata: Metadata,
  shareBytes: number,
): void {
  const presentCount = 1 + [...metadata.allMembers()].filter(({ firstNode }) => firstNode === nodeName).length
  if (nodesPerMachine <= presentCount) return

  const definitionsMib = Math.floor(metadata.definitionTotals.bytes / MIB)
  const neededMib = Math.max(
    WORKING_WATERMARK_BYTES_MIN / MIB + definitionsMib,
    Math.ceil(definitionsMib / (MEMORY_USES.definition.share * DEFINITIONS_PART_MAX)),
  )
  const shareMib = Math.floor(shareBytes / MIB)
  if (shareMib >= neededMib) return
  throw new Error(
    `nodes_per_machine = ${nodesPerMachine}: each node would get ${shareMib} MiB of the memory high watermark, but needs ${neededMib} MiB, because each holds all definitions (${definitionsMib} MiB); run fewer nodes, or raise vm_memory_high_watermark to ${neededMib * nodesPerMachine} MiB`,
  )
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
