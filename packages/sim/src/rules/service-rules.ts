/**
 * The four rules with which every workload on a cluster ends. A workload's own checks show that nothing is lost or
 * repeated, which a node that serves nobody also achieves.
 *
 * SIM-SERVED-1 The broker cancels a consumer of an open connection only if its queue is deleted or its node is gone.
 * SIM-SERVED-2 After the faults, every consumer of an open connection is subscribed at its queue's leader.
 * SIM-SERVED-3 An auto-delete queue is not deleted while its consumer stays connected.
 * SIM-FENCED-1 Once another client has declared an exclusive queue, its former owner gets no further response.
 * SIM-FENCED-2 After the faults, no two connections have the same MQTT client id.
 * SIM-FENCED-3 A user receives no message that is published five seconds after its permission was revoked.
 * SIM-CLOSE-1 Every message that precedes an orderly close reaches its queue, and the node responds or closes.
 * SIM-RETURN-1 A vhost's alarm ends when its backlog is gone, however much memory its idle consumers use.
 * SIM-RETURN-2 When all clients and queues are gone, the memory that was charged for them is released.
 * SIM-RETURN-3 A running node keeps no reference to a closed connection or a deleted queue.
 *
 * The rules apply to the workload's clients and queues. Many workloads call the broker without a connection, so probes
 * then use the cluster that the workload has left behind. The `service` workload runs the same probes during faults.
 */

import type { AgeReport } from '../cluster/age/cluster-age.ts'
import { drawCopies } from '../cluster/copies/disk-copies.ts'
import type { SimCluster } from '../cluster/sim-cluster.ts'
import type { UpgradeReport } from '../cluster/upgrade/cluster-upgrade.ts'
import type { World } from '../world/world.ts'
import { checkAlarmEnds } from './alarm-probe.ts'
import { checkOrderlyClose } from './batch-probe.ts'
import { CauseCheck, type CauseReport } from './causes/cause-rules.ts'
import { type ClockReport, checkCorrectedClock } from './clocks/clock-probe.ts'
import { checkOpenConnections } from './connection-audit.ts'
import { checkDegradedPart, type DegradedReport } from './degraded-probe.ts'
import { ElectionProbe } from './election-probe.ts'
import { checkHeartbeats } from './heartbeat-probe.ts'
import { MemoryAudit } from './memory-audit.ts'
import { ProbeVhost } from './probe-vhost.ts'
import { checkShapes, type ShapeReport } from './shapes/shape-rules.ts'
import { checkWaits, type SecondEventReport } from './waits/wait-rules.ts'
import { WorkerProbe } from './worker-probe.ts'

/** Enough for an election and a commit. */
const UPGRADE_MS_MAX = 60_000

/**
 * Runs a workload from before its cluster forms, at the age that its seed draws, and then checks the rules. The workload
 * must heal its faults.
 */
export async function withServiceRules<Report extends object>(
  world: World,
  cluster: SimCluster,
  workload: (causes: CauseCheck) => Promise<Report>,
): Promise<
  Report & AgeReport & SecondEventReport & UpgradeReport & DegradedReport & ClockReport & ShapeReport & CauseReport
> {
  cluster.age.draw()
  cluster.faults.secondEvents.draw()
  cluster.faults.upgrade.draw()
  cluster.faults.degraded.draw()
  cluster.clocks.draw()
  cluster.mixedSettings.draw()
  cluster.shapes.draw()
  const copies = drawCopies(world, cluster)
  const memory = new MemoryAudit(world, cluster)
  const causes = new CauseCheck(world, cluster)
  const report = await workload(causes)
  causes.checkFaultless()
  const age = cluster.age.report(cluster.newestMetadata.appliedIndex)
  cluster.endWorkload()
  await checkOpenConnections(cluster)
  const upgrade = await finishUpgrade(cluster)
  await checkHeartbeats(world, cluster)
  const vhost = await ProbeVhost.create(world, cluster, 'probes')
  const waits = await checkWaits(vhost, (name) => ProbeVhost.create(world, cluster, name))
  await runProbes(vhost)
  const degraded = await checkDegradedPart(vhost)
  const clocks = await checkCorrectedClock(vhost)
  const shapes = await checkShapes(vhost, (name) => ProbeVhost.create(world, cluster, name))
  await memory.check()
  return {
    ...report,
    ...age,
    ...upgrade,
    ...degraded,
    ...copies,
    ...waits,
    ...clocks,
    ...shapes,
    ...causes.report,
    ...cluster.clocks.counts,
    ...cluster.mixedSettings.counts,
  }
}

/** The probes check today's guarantees. */
async function finishUpgrade(cluster: SimCluster): Promise<UpgradeReport> {
  const { upgrade } = cluster.faults
  const report = upgrade.report(cluster.newestMetadata.featureFlags)
  upgrade.begin()
  await cluster.poll('all feature flags are enabled', UPGRADE_MS_MAX, () => upgrade.isFinished)
  return report
}

async function runProbes(vhost: ProbeVhost): Promise<void> {
  const workers = await WorkerProbe.start(vhost, 2)
  const election = new ElectionProbe(vhost)
  await checkOrderlyClose(vhost, 'unlimited')
  await checkAlarmEnds(vhost)
  await election.finish()
  await workers.finishAfterLaneBreak()
}
