// A standby node as a real process: the join, its closed client port, ctl, and a start without the primary site.
import { connect } from 'node:net'
import { startCluster, until } from '@warren/testkit/nodes'
import { expect, onTestFinished, test } from 'vitest'

function accepts(port) {
  return new Promise((resolve) => {
    const socket = connect(port, '127.0.0.1', () => {
      socket.destroy()
      resolve(true)
    })
    socket.on('error', () => resolve(false))
  })
}

test('a standby node joins, and answers ctl after a restart without the primary site', async () => {
  const cluster = await startCluster(2, { joined: false, siteOf: (number) => (number === 1 ? 'east' : 'West') })
  onTestFinished(() => cluster.close())
  const [primary, standby] = cluster.nodes

  const joined = await standby.mustCtl('join_cluster', `${primary.name}:${primary.options.clusterPort}`)
  expect(joined).toContain('joined as a standby node')
  expect(await accepts(standby.options.amqpPort), 'the AMQP port').toBe(false)
  expect(await standby.control('add_vhost', ['orders']), 'a change through the standby').toBeDefined()

  await Promise.all([primary.kill(), standby.kill()])
  standby.start()
  await standby.ready()
  expect((await standby.list('list_vhosts', ['name'])).rows).toContainEqual({ name: 'orders' })
  expect(await standby.control('cluster_status', []), 'cluster_status').toBeDefined()
  expect(await standby.control('status', []), 'status').toBeDefined()

  primary.start()
  await primary.ready()
  await standby.kill()
  await until(
    'the standby is forgotten',
    async () => (await primary.control('forget_cluster_node', [standby.name])) !== undefined,
  )
})
