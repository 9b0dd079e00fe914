import { SHOVEL, SUSPENDED_LINKS, suspendCommand, suspensionOf, UPSTREAM } from '@warren/model'
import { NO_VHOST } from '@warren/shovel'
import { expect, test } from 'vitest'
import { failure, OperatorCluster } from '../../test-support/operator-cluster.ts'
import { listFindings } from '../findings/diagnosis.ts'
import { staticShovelFindings } from '../findings/link-findings.ts'
import { muteFinding } from '../findings/mute-finding.ts'
import { restartShovel } from './cluster-shovels.ts'
import { resumeLink, resumeLinks } from './resume-links.ts'
import { retireCommands, unretireCommands } from './retired-brokers.ts'

const OLD = [{ host: 'old-1', port: 5672 }]
const named = (name: string) => ({ component: UPSTREAM, vhost: '/', name })

/** `links` has the address and the suspension of each upstream, by name. The broker `old-1` is retired. */
function clusterWith(links: Record<string, readonly string[]>) {
  const cluster = new OperatorCluster('a')
  for (const command of retireCommands(OLD)) cluster.apply(command)
  for (const [name, [uri, reason]] of Object.entries(links)) {
    if (reason !== undefined) cluster.apply(suspendCommand(named(name), reason))
    cluster.apply({ kind: 'setParameter', ...named(name), value: JSON.stringify({ uri }) })
  }
  return cluster
}

test('resume_links starts neither the links of a migration nor those to a retired broker', async () => {
  const links = { a: ['amqp://central', 'import'], b: ['amqp://central', 'migration'], c: ['amqp://old-1', 'import'] }
  const cluster = clusterWith(links)

  const { resumed, warnings } = await cluster.result(resumeLinks)

  expect(resumed).toBe(1)
  expect(warnings).toEqual([expect.stringContaining('the migration starts it'), expect.stringContaining('old-1:5672')])
  expect(Object.keys(links).map((name) => suspensionOf(cluster.metadata, named(name)))).toEqual([
    undefined,
    'migration',
    'import',
  ])
})

test('resume_link starts one link, even one to a retired broker', async () => {
  const cluster = clusterWith({ a: ['amqp://old-1', 'import'], b: ['amqp://central', 'import'] })

  await cluster.result(resumeLink, named('a'))

  expect(suspensionOf(cluster.metadata, named('a'))).toBeUndefined()
  expect(suspensionOf(cluster.metadata, named('b'))).toBe('import')
  expect(await cluster.run(resumeLink, named('c'))).toEqual(failure('missing', "no federation-upstream 'c'"))
})

test('in a detached copy, only resume_links starts links', async () => {
  const cluster = clusterWith({ a: ['amqp://central', 'import'] })
  cluster.apply({ kind: 'setParameter', ...SUSPENDED_LINKS, value: 'true' })
  expect(await cluster.run(resumeLink, named('a'))).toEqual(failure('rejected', 'detached copy'))

  await cluster.result(resumeLinks)

  expect(cluster.metadata.parameter(SUSPENDED_LINKS)).toBeUndefined()
})

test('a restart does not start a suspended shovel', async () => {
  const cluster = new OperatorCluster('a')
  cluster.apply(suspendCommand({ component: SHOVEL, vhost: '/', name: 's' }, 'import'))

  expect(await cluster.run(restartShovel, { vhost: '/', name: 's' })).toEqual(failure('rejected', 'is suspended'))
})

test.each([
  [['amqp://central', 'import'], [{ type: 'link_suspended', facts: { command: 'ctl resume_links' } }]],
  [['amqp://central', 'migration'], []],
  [['amqp://ann:secret@OLD-1./shop'], [{ type: 'link_to_retired_broker', facts: { broker: 'old-1:5672' } }]],
  [['amqp://old-1:5673'], []],
  [['amqp://old-10'], []],
  [['amqp://'], []],
])('the findings of the upstream %j', async (link, findings) => {
  expect(await clusterWith({ a: link }).result(listFindings)).toMatchObject(findings)
})

test('the finding about a retired broker ends when it is muted, or when the broker serves again', async () => {
  const [muted, serving] = [clusterWith({ a: ['amqp://old-1'] }), clusterWith({ a: ['amqp://old-1'] })]

  await muted.result(muteFinding, { code: 'link_to_retired_broker', name: 'a', muted: true })
  for (const command of unretireCommands(OLD)) serving.apply(command)

  expect(await muted.result(listFindings)).toEqual([])
  expect(await serving.result(listFindings)).toEqual([])
})

test('a static shovel to a retired broker has a finding', () => {
  const cluster = clusterWith({})
  const status = (name, broker) => ({ vhost: NO_VHOST, name, brokers: [broker] })
  cluster.app.shovels.list = () => [status('old', 'old-1:5672'), status('new', 'central:5672')]

  expect(staticShovelFindings(cluster)).toMatchObject([{ type: 'link_to_retired_broker', object: { name: 'old' } }])
})
