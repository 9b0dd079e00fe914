/** The process and machine data that `status` shows, read on demand. Values that the system does not report are 0. */

import { availableParallelism, release, type } from 'node:os'
import { type Config, RABBITMQ_VERSION, VERSION } from '@warren/config'
import type { Disk } from '@warren/kernel'
import type { ListenerSnapshot, NodeSnapshot } from '@warren/operations'
import {
  clientSocketsMax,
  descriptorLimit,
  heapLimitBytes,
  type LoopMonitor,
  logLocationOf,
  memoryUsage,
  NodeDisk,
  oldHeapBytes,
  openDescriptors,
} from '@warren/platform'
import type { Application } from '../application/application.ts'
import { diskFreeLimitBytes, memoryLimitBytes } from '../application/resource-monitor.ts'
import type { InterNode } from '../membership/identity.ts'
import { salvageReports } from '../partitions/salvage-reports.ts'
import type { RunningSettings } from './running-settings.ts'

interface SnapshotSources {
  readonly config: Config
  readonly disk: Disk
  /** Undefined while the application is stopped. */
  readonly application: Application | undefined
  readonly interNode: Pick<InterNode, 'port' | 'expiry' | 'processes'>
  /** The listeners other than those for clients and for other nodes. */
  readonly otherListeners: readonly ListenerSnapshot[]
  readonly loopMonitor: LoopMonitor
  readonly settings: RunningSettings
}

export function nodeSnapshot(sources: SnapshotSources): NodeSnapshot {
  const { config, disk, application, interNode, loopMonitor, otherListeners, settings } = sources
  const connections = application?.broker.connectionCount ?? 0
  const loopDelays = loopMonitor.read()
  return {
    name: config.nodeName,
    osProcessId: process.pid,
    operatingSystem: `${type()} ${release()}`,
    uptimeSeconds: Math.floor(process.uptime()),
    version: VERSION,
    rabbitmqVersion: config.reportedVersion ?? RABBITMQ_VERSION,
    runtimeVersion: process.version,
    dataDirectory: config.dataDirectory,
    configFiles: config.configFiles,
    logFiles: config.logOutputs.map(logLocationOf),
    tags: Object.fromEntries(config.nodeTags ?? []),
    product: { name: config.productName ?? 'Warren', version: config.productVersion ?? VERSION },
    alarms: application?.resources.alarms ?? [],
    alarmsSinceMs: application?.resources.alarmsSinceMs ?? {},
    vhostAlarms: application?.resources.vhostAlarms ?? [],
    listeners: [...listeners(config, application, interNode), ...otherListeners],
    memory: memory(application),
    memoryUses: [
      ...(application?.broker.memory.facts() ?? []),
      { use: 'heap', bytes: oldHeapBytes(), limitBytes: heapLimitBytes() },
    ],
    memoryLimitBytes: memoryLimitBytes(settings),
    diskFreeBytes: application?.resources.diskFreeBytes ?? 0,
    diskFreeLimitBytes: diskFreeLimitBytes(settings),
    ...(disk instanceof NodeDisk ? { disk: disk.counts.snapshot() } : {}),
    fileDescriptors: {
      total: openDescriptors(),
      totalLimit: descriptorLimit(),
      sockets: connections,
      socketsLimit: clientSocketsMax() ?? 0,
    },
    duplicates: interNode.processes.guard.duplicates(),
    clockAheadMs: application?.metadata.timing.clockAheadMs ?? 0,
    differingSettings: application?.settingsComparison.differences() ?? [],
    netTicktimeSeconds: config.netTicktimeSeconds,
    authMechanisms: config.authMechanisms,
    protocolPlugins: settings.plugins.enabled,
    processors: availableParallelism(),
    connectionCount: connections,
    targetClusterSize: config.targetClusterSize,
    loopDelayMsBySecond: loopDelays.maxMsBySecond,
    loopDelayCpuMsBySecond: loopDelays.maxCpuMsBySecond,
    ...(application && { threads: application.threadLoads.read() }),
    ...(loopDelays.lastStall === undefined ? {} : { lastStall: loopDelays.lastStall }),
    keptAside: salvageReports(config.dataDirectory, application?.salvager.facts()),
  }
}

function listeners(
  config: Config,
  application: Application | undefined,
  { port, expiry }: SnapshotSources['interNode'],
): ListenerSnapshot[] {
  const clustering = {
    interface: config.clusterHost ?? '[::]',
    port,
    protocol: 'clustering',
    purpose: 'inter-node and CLI tool communication',
    ...expiry,
  }
  return [clustering, ...(application?.clientListeners.listeners ?? []).map((listener) => listener.snapshot())]
}

function memory(application: Application | undefined): NodeSnapshot['memory'] {
  const { rss, heapUsed, external, arrayBuffers } = memoryUsage()
  const parts: (readonly [string, number])[] = [
    ['heap', heapUsed],
    ['external', external - arrayBuffers],
    ['buffers', arrayBuffers],
  ]
  if (application !== undefined) parts.push(['messages', application.messageLog.memoryBytes])
  return { totalBytes: rss, parts }
}
