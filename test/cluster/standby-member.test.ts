// A standby node as a real process: the join, its closed client port, ctl, and a start without the primary site.
import { connect } from 'node:net'
import { freePort, LocalNode, startCluster, until } from '@warren/testkit/nodes'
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

test('a standby node joins, and answers ctl and HTTP after a restart without the primary site', async () => {
  const cluster = await startCluster(2, { joined: false, siteOf: (number) => (number === 1 ? 'east' : 'West') })
  onTestFinished(() => cluster.close())
  const [primary, joining] = cluster.nodes

  const joined = await joining.mustCtl('join_cluster', `${primary.name}:${primary.options.clusterPort}`)
  expect(joined).toContain('joined as a standby node')
  expect(await accepts(joining.options.amqpPort), 'the AMQP port').toBe(false)
  await expect.poll(() => joining.logTail(50)).toContain('Server startup complete; this standby node serves no clients')
  expect(await joining.control('add_vhost', ['orders']), 'a change through the standby').toBeDefined()

  await primary.mustCtl('rotate_cookie')
  expect(await joining.control('status', []), 'ctl with the new cookie').toBeDefined()

  await Promise.all([primary.kill(), joining.kill()])
  const httpPort = await freePort()
  const standby = new LocalNode({ ...joining.options, flags: ['--http-port', String(httpPort)] })
  onTestFinished(() => standby.kill())
  standby.start()
  await standby.ready()
  expect((await standby.list('list_vhosts', ['name'])).rows).toContainEqual({ name: 'orders' })
  expect(await standby.control('cluster_status', []), 'cluster_status').toBeDefined()
  expect(await standby.control('status', []), 'status').toBeDefined()
  const headers = { authorization: `Basic ${btoa('guest:guest')}` }
  for (const path of ['api/overview', 'api/vhosts/orders', 'api/queues', 'api/nodes']) {
    expect((await fetch(`http://127.0.0.1:${httpPort}/${path}`, { headers })).status, path).toBe(200)
  }

  primary.start()
  await primary.ready()
  await standby.kill()
  await until(
    'the standby is forgotten',
    async () => (await primary.control('forget_cluster_node', [standby.name])) !== undefined,
  )
})
