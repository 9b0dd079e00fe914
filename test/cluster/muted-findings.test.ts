// Muting a finding with ctl and over HTTP applies to all nodes and survives a restart.
import { until } from '@warren/testkit/nodes'
import { expect, onTestFinished, test } from 'vitest'
import { startConsole } from '../browser/support/console-cluster.ts'

test('a muted finding is hidden on every node, after a restart too, until it is unmuted', async () => {
  const { cluster, bases, api } = await startConsole(2)
  onTestFinished(() => cluster.close())
  for (const name of ['archive', 'orders']) {
    await api('PUT', `queues/%2F/${name}`, { durable: true })
    await api('POST', 'exchanges/%2F/amq.default/messages', {
      messages: [{ routing_key: name, payload: 'x', properties: { delivery_mode: 2 } }],
    })
  }
  const other = cluster.node(2)
  await other.mustCtl('mute_finding', 'no_consumers', 'archive')
  expect(await api('GET', 'attention')).toMatchObject([{ object: { name: 'orders' } }, { code: 'no_witness' }])
  expect(await api('GET', 'attention?include_muted=true')).toMatchObject([
    {},
    { code: 'no_witness' },
    { object: { name: 'archive' }, muted: true },
  ])
  expect(await api('GET', 'queues/%2F/archive/diagnosis')).toMatchObject([{ code: 'no_consumers', muted: true }])
  expect(await api('GET', 'queues?columns=findings')).toEqual([
    { findings: [] },
    { findings: [{ type: 'no_consumers', code: 'no_consumers', severity: 'warning' }] },
  ])
  expect(JSON.stringify(await api('GET', 'global-parameters'))).not.toContain('archive')

  await other.mustCtl('stop_app')
  await other.mustCtl('start_app')
  await until('the node lists the findings again', async () =>
    (await other.mustCtl('list_findings')).includes('orders'),
  )
  expect(await other.mustCtl('list_findings')).not.toContain('archive')
  expect(await other.mustCtl('list_findings', '--muted')).toMatch(/^(?!.*orders).*archive/s)

  const mute = { code: 'no_consumers', name: 'archive', muted: true }
  await api('PUT', 'findings/mute', { ...mute, muted: false })
  expect(await other.mustCtl('list_findings')).toContain('archive')
  await expect(api('PUT', 'findings/mute', { ...mute, name: 'typo' })).rejects.toThrow('404')
  await expect(api('PUT', 'findings/mute', { ...mute, code: 'alarm' })).rejects.toThrow('400')

  await api('PUT', 'users/anna', { password: 'anna', tags: 'policymaker' })
  const headers = { authorization: `Basic ${btoa('anna:anna')}` }
  const withoutVhost = await fetch(`${bases[0]}api/findings/mute`, {
    method: 'PUT',
    headers,
    body: JSON.stringify(mute),
  })
  expect(withoutVhost.status).toBe(404)
})
