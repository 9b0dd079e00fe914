// `npm run bench -- degraded`: the confirms of three nodes, one of which is slow or hung, in pairs with RabbitMQ 4.
import { errorMessage } from '@warren/kernel'
import { DegradableHardware } from '@warren/testkit/hardware'
import { namespacesRefusal } from '@warren/testkit/network'
import { exitOnSignals, readFlags, stop } from '../../command-line.ts'
import { type DegradableCluster, startRabbitmq, startWarren } from './clusters.ts'
import { ROWS } from './rows.ts'

const USAGE = `Usage: npm run bench -- degraded [--rows LIST] [--alone]
LIST has some of ${Object.keys(ROWS).join(',')}. --alone measures only Warren.`

const flags = readFlags(USAGE, {
  rows: { type: 'string', default: Object.keys(ROWS).join(',') },
  alone: { type: 'boolean', default: false },
})
const rows = flags.rows.split(',').map((name) => Object.entries(ROWS).find(([each]) => each === name) ?? stop(USAGE))
const refusal = namespacesRefusal() ?? (DegradableHardware.isSupported() ? undefined : 'a C compiler is needed')
if (refusal !== undefined) stop(refusal)

exitOnSignals()
const [ownHardware, peerHardware] = [new DegradableHardware(), new DegradableHardware()]
for (const hardware of [ownHardware, peerHardware]) process.once('exit', () => hardware.remove())
const peer = flags.alone ? undefined : await startRabbitmq(peerHardware)

for (const [name, row] of rows) {
  const report = async (cluster: DegradableCluster): Promise<void> => {
    const result = await row(cluster).catch((error: unknown) => {
      process.exitCode = 1
      return `failed: ${errorMessage(error)}`
    })
    console.log(`${name}, ${cluster.name}: ${result}`)
  }
  // Warren remembers a degraded node, which would help it in the next row. RabbitMQ recovers meanwhile.
  const warren = await startWarren(ownHardware)
  await report(warren)
  await warren.close()
  if (peer !== undefined) await report(peer)
}
await peer?.close()
