// One node's data and log are on a disk that hangs. Its thread pool has one thread, which the first write occupies.
import { DegradableHardware } from '@warren/testkit/hardware'
import { freePort, startCluster } from '@warren/testkit/nodes'
import { connect } from 'amqplib'
import { expect, onTestFinished, test } from 'vitest'

const WAIT = { timeout: 90_000, interval: 250 }

test('a node with a hung disk reports it and is not ready, while the others confirm', async (context) => {
  context.skip(!DegradableHardware.isSupported(), 'needs Linux and a C compiler')
  const hardware = new DegradableHardware()
  onTestFinished(() => hardware.remove())
  const cluster = await startCluster(3, { joined: true })
  onTestFinished(() => cluster.close())
  const hung = cluster.node(3)
  const [httpPort, metricsPort] = [await freePort(), await freePort()]
  await hung.stop()
  hung.options.launcher = [...hardware.launcher(3, hung.options.folder), 'UV_THREADPOOL_SIZE=1']
  hung.options.flags =
    `--http-host 127.0.0.1 --http-port ${httpPort} --metrics-host 127.0.0.1 --metrics-port ${metricsPort}`.split(' ')
  hung.start()
  await hung.ready()
  const readiness = async () =>
    (await fetch(`http://127.0.0.1:${httpPort}/api/health/checks/ready-to-serve-clients`)).status

  const [own, other] = await Promise.all([hung, cluster.node(1)].map(openChannel))
  await own.assertQueue('orders', { arguments: { 'x-queue-type': 'quorum' } })
  for (let i = 0; i < 50; i += 1) await own.assertQueue(`for-a-scrape-of-several-chunks-${i}`)
  hardware.degrade(3, { isHung: true })
  other.sendToQueue('orders', Buffer.from('order'), { persistent: true })
  await other.waitForConfirms()

  await expect.poll(readiness, WAIT).toBe(503)
  const metrics = await (await fetch(`http://127.0.0.1:${metricsPort}/metrics/per-object`)).text()
  expect(metrics).toContain(`rabbitmq_cluster_member_degraded{member="${hung.name}",part="disk"} 2`)
  expect(await hung.mustCtl('cluster_status')).toContain(`Node: ${hung.name}, disk: hung, demoted: true`)
  expect(await hung.mustCtl('list_findings')).toContain('node_degraded')
  expect(await hung.mustCtl('log_tail')).toContain('disk hangs')

  hardware.degrade(3, {})
  await expect.poll(readiness, WAIT).toBe(200)
  expect(hung.logTail(1_000)).toContain('disk hangs')
  expect(String((await own.get('orders')).content), 'the node has kept its client').toBe('order')
})

async function openChannel(node) {
  const connection = await connect(node.uri)
  onTestFinished(() => connection.close())
  return connection.createConfirmChannel()
}
