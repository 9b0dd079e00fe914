import { flagFor, resumeCommand, SHOVEL, suspendCommand, suspensionOf, UPSTREAM } from '@warren/model'
import { describe, expect, test } from 'vitest'
import { failure, OperatorCluster, unwrap } from '../../test-support/operator-cluster.ts'
import { definitionParts, definitionsTarget } from '../backup/backup-definitions.ts'
import { clearParameter } from '../parameters/components.ts'
import { retireCommands } from '../shovels/retired-brokers.ts'
import { compareDocument } from './compare-definitions.ts'
import { exportedSections } from './export-definitions.ts'
import { importDefinitions, importDocument } from './import-definitions.ts'

const PULL = {
  'src-uri': 'amqp://ann:secret@central/shop',
  'src-queue': 'in',
  'dest-uri': 'amqp://',
  'dest-queue': 'out',
}
const LINK = { component: SHOVEL, vhost: '/', name: 'link' }
const shovel = (changes = {}, fields = {}) => ({ ...LINK, value: { ...PULL, ...changes }, ...fields })
const upstream = (uri: unknown = 'amqp://central') => ({ ...LINK, component: UPSTREAM, value: { uri } })
const fromRabbitmq = (...parameters) => ({ rabbit_version: '3.10.8', parameters })
const isSuspended = ({ metadata }, link = LINK) => suspensionOf(metadata, link) !== undefined

async function clusterWith(document, ids = 'a') {
  const cluster = new OperatorCluster(ids)
  await cluster.result(importDocument, { document })
  return cluster
}

function exportOf({ metadata }) {
  const sections = exportedSections(metadata, '/').map(({ name, items }) => [name, [...items]])
  return { product_name: 'Warren', ...Object.fromEntries(sections) }
}

describe('a new link (SUSPEND-3)', () => {
  const PUSH = { 'src-uri': 'amqp://', 'dest-uri': 'amqp://central' }

  test.each([
    ['a shovel from another broker', fromRabbitmq(shovel()), true],
    ['a shovel to another broker', fromRabbitmq(shovel(PUSH)), true],
    ['an upstream', fromRabbitmq(upstream()), true],
    ['an upstream with one remote address', fromRabbitmq(upstream(['amqp://', 'amqp://central'])), true],
    ["a shovel in Warren's export without an origin", { product_name: 'Warren', parameters: [shovel()] }, true],
    ['a shovel with a malformed origin', fromRabbitmq(shovel({}, { origin: { nodes: 'a' } })), true],
    ['a hand-written shovel that is marked', { parameters: [shovel({}, { suspended: true })] }, true],
    ['a hand-written shovel', { parameters: [shovel()] }, false],
    ['a local shovel', fromRabbitmq(shovel({ 'src-uri': 'amqp://' })), false],
    ['a local upstream', fromRabbitmq(upstream('amqp:///other')), false],
    ['an exported shovel that is marked to start', fromRabbitmq(shovel({}, { suspended: false })), false],
  ])('%s', async (_, document, wanted) => {
    const cluster = new OperatorCluster('a')
    const [link] = document.parameters

    const warnings = await cluster.result(importDocument, { document })

    expect(cluster.metadata.parameter(link), 'stored').toBeDefined()
    expect(isSuspended(cluster, link), 'suspended').toBe(wanted)
    expect(warnings).toEqual(wanted ? [expect.stringContaining("'ctl resume_links'")] : [])
  })

  test('is never stored without its suspension (SUSPEND-1)', async () => {
    const cluster = new OperatorCluster('a')
    const mayRun: boolean[] = []
    cluster.afterProposal = () => mayRun.push(cluster.metadata.parameter(LINK) !== undefined && !isSuspended(cluster))

    await cluster.result(importDocument, { document: fromRabbitmq(shovel()) })

    expect(mayRun).toEqual([false, false])
  })

  test.each([
    ['amqp://', 'before clients publish'],
    ['amqp://central', 'Once it has stopped there'],
  ])('the warning says when to start a shovel from an exchange of %s', async (uri, advice) => {
    const value = { 'src-uri': uri, 'src-exchange': 'amq.topic', 'dest-uri': 'amqp://central', 'dest-queue': 'out' }
    const document = fromRabbitmq({ ...LINK, value })

    const warnings = await new OperatorCluster('a').result(importDocument, { document })

    expect(warnings).toEqual([expect.stringContaining(advice)])
  })

  test('"suspended" must be a boolean', async () => {
    const document = fromRabbitmq(shovel({}, { suspended: 'no' }))

    expect(await new OperatorCluster('a').run(importDocument, { document })).toEqual(
      failure('rejected', '"suspended" must be true or false'),
    )
  })

  test('the command is named although the warnings are abridged', async () => {
    const users = Array.from({ length: 101 }, (_, at) => ({ name: `u${at}`, tags: ['Administrator'] }))
    const document = { ...fromRabbitmq(shovel()), users }

    const warnings = await new OperatorCluster('a').result(importDocument, { document })

    expect(warnings[0]).toContain("'ctl resume_links'")
    expect(warnings.at(-1)).toBe('2 more warnings are not shown')
  })

  test('a comparison names the suspension, and stores nothing', async () => {
    const cluster = new OperatorCluster('a')

    const { totals, warnings } = await cluster.result(compareDocument, { document: fromRabbitmq(shovel()) })

    expect(totals.create).toBe(1)
    expect(warnings).toEqual([expect.stringContaining("'ctl resume_links'")])
    expect(isSuspended(cluster)).toBe(false)
  })
})

describe('a link that exists (SUSPEND-3)', () => {
  test.each([
    ['nothing', {}, false],
    ['its password and prefetch', { 'src-uri': 'amqp://ann:new@CENTRAL:5672/shop', 'src-prefetch-count': 5 }, false],
    ['its list of addresses', { 'src-uri': ['amqp://spare/shop', PULL['src-uri']] }, false],
    ['its local queue', { 'dest-queue': 'other' }, false],
    ['its source broker', { 'src-uri': 'amqp://production/shop' }, true],
    ['its source vhost', { 'src-uri': 'amqp://central/production' }, true],
    ['its source queue', { 'src-queue': 'production' }, true],
    ['its destination broker', { 'dest-uri': 'amqp://central/shop' }, true],
  ])('an export changes %s', async (_, changes, wanted) => {
    const cluster = await clusterWith({ parameters: [shovel()] })

    await cluster.result(importDocument, { document: fromRabbitmq(shovel(changes)) })

    expect(isSuspended(cluster)).toBe(wanted)
  })

  test('a repeated import neither starts nor stops it', async () => {
    const document = fromRabbitmq(shovel())
    const cluster = await clusterWith(document)
    expect(await cluster.result(importDocument, { document })).toEqual([expect.stringContaining('still suspended')])
    expect(isSuspended(cluster)).toBe(true)

    cluster.apply(resumeCommand(LINK))

    expect(await cluster.result(importDocument, { document })).toEqual([])
    expect(isSuspended(cluster)).toBe(false)
  })

  test("the deletion of a suspended upstream does not name the other cluster's queue", async () => {
    const policies = [{ vhost: '/', name: 'p', pattern: '^x$', definition: { [UPSTREAM]: LINK.name } }]
    const exchanges = [{ vhost: '/', name: 'x', type: 'fanout' }]
    const cluster = await clusterWith({ ...fromRabbitmq(upstream()), policies, exchanges })
    const effects = async () => JSON.stringify(unwrap(await clearParameter.dryRun(cluster.at('a'), upstream())))
    expect(await effects()).not.toContain('keeps filling')

    cluster.apply(resumeCommand(upstream()))

    expect(await effects()).toContain('keeps filling')
  })

  test("a migration's suspension is kept", async () => {
    const cluster = new OperatorCluster('a')
    cluster.apply(suspendCommand(LINK, 'migration'))

    expect(await cluster.result(importDocument, { document: fromRabbitmq(shovel()) })).toEqual([])
    expect(suspensionOf(cluster.metadata, LINK)).toBe('migration')
  })

  test("an upstream is suspended when an operator's import renames the cluster, but not at a start", async () => {
    const document = { ...fromRabbitmq(upstream()), global_parameters: [{ name: 'cluster_name', value: 'production' }] }
    const [renamed, started] = [
      await clusterWith({ parameters: [upstream()] }),
      await clusterWith({ parameters: [upstream()] }),
    ]

    await renamed.result(importDocument, { document })
    unwrap(await importDefinitions(started, document))

    expect(isSuspended(renamed, upstream())).toBe(true)
    expect(isSuspended(started, upstream())).toBe(false)
  })
})

describe("Warren's exports and backups", () => {
  const deleteLink = (cluster) => cluster.apply({ kind: 'clearParameter', ...LINK })

  test('a link starts in the cluster that has exported it, and in no other', async () => {
    const cluster = await clusterWith({ parameters: [shovel()] }, 'ab')
    const document = exportOf(cluster)
    deleteLink(cluster)
    const other = new OperatorCluster('c')

    await cluster.result(importDocument, { document })
    unwrap(await importDefinitions(other.at('c'), document))

    expect(isSuspended(cluster)).toBe(false)
    expect(isSuspended(other)).toBe(true)
  })

  test('a copy in another vhost of the same cluster is suspended', async () => {
    const cluster = await clusterWith({ parameters: [shovel()] })
    cluster.addVhost('copy')

    await cluster.result(importDocument, { document: exportOf(cluster), vhost: 'copy' })

    expect(isSuspended(cluster, { ...LINK, vhost: 'copy' })).toBe(true)
    expect(isSuspended(cluster)).toBe(false)
  })

  test('an export keeps a suspension, but does not stop a link that was started since', async () => {
    const cluster = await clusterWith(fromRabbitmq(shovel()))
    const document = exportOf(cluster)
    expect(document.parameters).toEqual([shovel({}, { origin: { nodes: ['a'] }, suspended: true })])

    cluster.apply(resumeCommand(LINK))
    await cluster.result(importDocument, { document })
    expect(isSuspended(cluster), 'started since').toBe(false)

    deleteLink(cluster)
    await cluster.result(importDocument, { document })
    expect(isSuspended(cluster), 'deleted since').toBe(true)
  })

  test('a restore starts a link only in the cluster of the backup', async () => {
    const cluster = await clusterWith({ parameters: [shovel()] })
    const late = [...definitionParts(cluster.metadata, {})].find(({ followsMessages }) => followsMessages)
    deleteLink(cluster)
    const other = new OperatorCluster('c')
    const dryRun = definitionsTarget(other.at('c'), true)
    await dryRun.check([Buffer.from(late.text)])
    expect(unwrap(await dryRun.load(Buffer.from(late.text))), 'dry run').toEqual([expect.stringContaining('suspended')])
    const restore = async (place) => unwrap(await definitionsTarget(place, false).load(Buffer.from(late.text)))

    expect(await restore(cluster)).toEqual([])
    expect(await restore(other.at('c'))).toEqual([expect.stringContaining("'ctl resume_links'")])
    expect(isSuspended(cluster)).toBe(false)
    expect(isSuspended(other)).toBe(true)
  })
})

describe('without the feature flag (SUSPEND-4)', () => {
  const document = fromRabbitmq(shovel())
  const upgrading = () => new OperatorCluster('a', { disabledFlag: flagFor('suspendedLinks') })

  test("an operator's import is refused", async () => {
    expect(await upgrading().run(importDocument, { document })).toEqual(failure('rejected', flagFor('suspendedLinks')))
  })

  test('a start skips the link', async () => {
    const cluster = upgrading()

    expect(unwrap(await importDefinitions(cluster, document)).warnings).toEqual([expect.stringContaining('skipped')])
    expect(cluster.metadata.parameter(LINK)).toBeUndefined()
  })

  test('a link that exists is imported as before', async () => {
    const cluster = upgrading()
    await cluster.result(importDocument, { document: { parameters: [shovel()] } })

    expect(await cluster.result(importDocument, { document })).toEqual([])
    expect(isSuspended(cluster)).toBe(false)
  })
})

test('the import of a link to a retired broker warns, whoever has written the file', async () => {
  const cluster = new OperatorCluster('a')
  for (const command of retireCommands([{ host: 'Central', port: 5672 }])) cluster.apply(command)

  expect(await cluster.result(importDocument, { document: { parameters: [shovel()] } })).toEqual([
    expect.stringContaining('it connects to central:5672, which a migration has retired'),
  ])
})
