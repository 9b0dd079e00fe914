import { SILENT_LOG } from '@warren/kernel'
import { changeEntry, changeFacts } from '@warren/model'
import { ACTIONS } from '@warren/operations'
import { CHECKED_PREFIX } from '@warren/rpc'
import { describe, expect, test } from 'vitest'
import { encodeRecord } from '../../../backup/src/format/records.ts'
import { FakeCluster } from '../../../backup/test-support/fake-cluster.ts'
import { addPeer, definedNode, permission, queue, user } from '../../../operations/test-support/defined-node.ts'
import { run } from '../../test-support/fake-node.ts'
import { ControlCommands, HAND_WRITTEN_COMMANDS } from '../control-commands.ts'
import { declaredCommands } from './action-command.ts'
import { COMMAND_CHANGES } from './refused-changes.ts'

function setUp() {
  const { node, app } = definedNode({ queues: [queue('q')], users: [user('ann')], permissions: [permission('ann')] })
  const entries = []
  app.changes.report = (subject, { actor }, error) =>
    entries.push(changeFacts(changeEntry(subject, { atMs: 0, actor }, { node: node.name, serial: 1, error })))
  return { node, app, entries }
}

test('every described change belongs to a command', () => {
  const commands = { ...declaredCommands(ACTIONS), ...HAND_WRITTEN_COMMANDS }
  expect(Object.keys(COMMAND_CHANGES).filter((name) => !Object.hasOwn(commands, name))).toEqual([])
})

test.each([
  ['delete_queue', ['{tenant}.orders'], { action: 'delete', name: '{tenant}.orders' }],
  ['delete_queue', ['absent'], { action: 'delete', kind: 'queue', vhost: '/', name: 'absent', error: 'notFound' }],
  ['set_policy', ['p', '.*', '{'], { action: 'set', kind: 'policy', vhost: '/', name: 'p' }],
  ['clear_parameter', ['shovel', 's'], { kind: 'parameter', name: 's', detail: 'shovel', error: 'notFound' }],
  ['clear_password', ['nobody'], { action: 'change', kind: 'user', vhost: null, name: 'nobody' }],
])('a refused %s has one entry', async (command, words, entry) => {
  const { node, entries } = setUp()
  await run(node, command, words)

  expect(entries).toMatchObject([{ ...entry, outcome: 'refused', user: 'rmq-cli', protocol: 'ctl', client: command }])
})

test('the refused deletion of a protected vhost has an entry', async () => {
  const { node, entries } = setUp()
  await run(node, 'enable_vhost_deletion_protection', ['other'])
  await run(node, 'delete_vhost', ['other'])

  expect(entries).toMatchObject([{ action: 'delete', kind: 'vhost', vhost: null, name: 'other', error: 'protected' }])
})

test('only the detail names a vhost that does not exist', async () => {
  const { node, entries } = setUp()
  await run(node, 'purge_queue', ['q'], { vhost: 'invented' })

  expect(entries).toMatchObject([{ vhost: null, name: 'q', detail: "vhost 'invented'" }])
})

test('a refusal that the action has recorded gets no second entry', async () => {
  const { node, app, entries } = setUp()
  app.queueError = { kind: 'timeout' }
  await run(node, 'purge_queue', ['q'])

  expect(entries).toMatchObject([{ action: 'purge', outcome: 'unknown' }])
})

test('a change that a standby node does not submit is a refusal', async () => {
  const { node, app, entries } = setUp()
  app.isStandby = true
  await run(node, 'purge_queue', ['q'])

  expect(entries).toMatchObject([{ action: 'purge', outcome: 'refused', error: 'notSubmitted' }])
})

test.each([
  ['change_password', ['nobody', 'secret']],
  ['set_parameter', ['shovel', 's', '{"secret']],
  ['set_parameter', ['shovel', '{"password":"secret"}', 's']],
  ['set_global_parameter', ['{"password":"secret"}', 'name']],
  ['set_vhost_limits', ['{"secret']],
  ['import_definitions', ['{"secret']],
])('the entry of %s has no password or value', async (command, words) => {
  const { node, entries } = setUp()
  await run(node, command, words)

  expect(entries).toHaveLength(1)
  expect(JSON.stringify(entries)).not.toContain('secret')
})

test.each([
  ['a read-only command', 'list_user_permissions', ['nobody'], {}],
  ['a missing argument', 'set_policy', ['p'], {}],
  ['an invalid option', 'delete_queue', ['q'], { 'if-empty': 'perhaps' }],
  ['a dry run', `${CHECKED_PREFIX}delete_queue`, ['absent'], { 'dry-run': true }],
])('%s has no entry', async (_, command, words, options) => {
  const { node, entries } = setUp()
  const { reply } = await run(node, command, words, { options })

  expect(reply.kind).toBe('error')
  expect(entries).toEqual([])
})

test('a refused promotion has an entry, but its dry run has none', async () => {
  const { node, entries } = setUp()
  node.promoteSite = async () => ({ ok: false, error: { kind: 'notStandby' } })
  await run(node, 'promote_standby', [], { options: { 'dry-run': true } })
  await run(node, 'promote_standby', [], { options: { force: true } })

  expect(entries).toMatchObject([{ kind: 'cluster', detail: 'promotion', outcome: 'refused' }])
})

const DRY_RUN = { options: { 'dry-run': true } }
/** The confirmation of a dry run that found no effects. */
const OUTDATED = { options: { confirmation: Buffer.from('[{},{}]').toString('base64url') } }

describe('forget_cluster_node', () => {
  function setUpPair() {
    const place = setUp()
    addPeer(place)
    return place
  }

  test.each([
    ['an unknown node', 'rabbit@c', {}, { name: 'rabbit@c', error: 'notFound' }],
    ['a name with a port', 'rabbit@c:25672', {}, { name: 'rabbit@c' }],
    ['--offline on a running node', 'rabbit@b', { options: { offline: true } }, { error: 'rejected' }],
    ['an outdated confirmation', 'rabbit@b', OUTDATED, { error: 'conflict' }],
  ])('has one entry for %s', async (_, name, extra, entry) => {
    const { node, entries } = setUpPair()
    await run(node, 'forget_cluster_node', [name], extra)

    expect(entries).toMatchObject([{ action: 'delete', kind: 'node', vhost: null, outcome: 'refused', ...entry }])
  })

  test.each([
    [{ kind: 'running', node: 'rabbit@b' }, 'refused'],
    [{ kind: 'unavailable', text: 'no response' }, 'unknown'],
  ])('records the error %j of the cluster as %s', async (error, outcome) => {
    const { node, app, entries } = setUpPair()
    app.forgetError = error
    await run(node, 'forget_cluster_node', ['rabbit@b'])

    expect(entries).toMatchObject([{ name: 'rabbit@b', error: error.kind, outcome }])
  })

  test.each([
    ['a removal', 'forget_cluster_node', ['rabbit@b'], {}, 'ok'],
    ['a refused dry run', `${CHECKED_PREFIX}forget_cluster_node`, ['rabbit@c'], DRY_RUN, 'error'],
    ['a usage error', 'forget_cluster_node', [], {}, 'error'],
  ])('records no refusal for %s', async (_, command, words, extra, kind) => {
    const { node, entries } = setUpPair()
    const { reply } = await run(node, command, words, extra)

    expect(reply.kind).toBe(kind)
    expect(entries).toEqual([])
  })
})

describe('set_permissions_globally', () => {
  const command = 'set_permissions_globally'

  test.each([
    ['an unknown user', ['nobody', '', '', ''], {}, 'noSuchUser'],
    ['an invalid pattern', ['ann', '(', '', ''], {}, 'invalidRegex'],
    ['an empty name', ['', '', '', ''], {}, 'rejected'],
    ['an outdated confirmation', ['ann', '', '', ''], OUTDATED, 'conflict'],
  ])('has one entry for %s', async (_, words, extra, error) => {
    const { node, entries } = setUp()
    await run(node, command, words, extra)

    expect(entries).toMatchObject([{ action: 'set', kind: 'permission', vhost: null, name: words[0], error }])
  })

  test.each([
    ['a change', command, ['ann', '', '', ''], {}, 'ok'],
    ['a refused dry run', `${CHECKED_PREFIX}${command}`, ['nobody', '', '', ''], DRY_RUN, 'error'],
    ['a usage error', command, ['ann'], {}, 'error'],
  ])('records no refusal for %s', async (_, name, words, extra, kind) => {
    const { node, entries } = setUp()
    const { reply } = await run(node, name, words, extra)

    expect(reply.kind).toBe(kind)
    expect(entries).toEqual([])
  })
})

describe('restore', () => {
  const HEADER = encodeRecord({ kind: 'header', id: 'id', createdMs: 5 })
  const END = encodeRecord({ kind: 'end', messages: 0 })

  async function restore(records, options) {
    const { node, app, entries } = setUp()
    Object.defineProperty(app, 'backup', { value: new FakeCluster().service })
    app.servingBroker = { services: { config: { messageBytesMax: 1000 } } }
    const unread = [...records]
    const channel = { receive: async () => unread.shift() }
    const request = { command: 'restore', arguments: ['file'], options }
    const reply = await new ControlCommands({ node, log: SILENT_LOG }).execute(request, () => {}, '', channel)
    return { reply, entries }
  }

  test.each([
    ['a truncated backup', [HEADER], {}],
    ['an invalid restore id', [HEADER, END], { 'restore-id': '?' }],
  ])('has one entry for %s', async (_, records, options) => {
    const { entries } = await restore(records, options)

    expect(entries).toMatchObject([{ kind: 'cluster', name: '', detail: 'restore of a backup', outcome: 'refused' }])
  })

  test.each([
    ['a complete backup', [HEADER, END], {}, 'ok'],
    ['a refused dry run', [HEADER], DRY_RUN.options, 'error'],
    ['a usage error', [HEADER, END], { invented: true }, 'error'],
  ])('records no refusal for %s', async (_, records, options, kind) => {
    const { reply, entries } = await restore(records, options)

    expect(reply.kind).toBe(kind)
    expect(entries).toEqual([])
  })
})

describe('migrate', () => {
  /** The scheme is refused before any connection is opened. */
  const INVALID_ADDRESS = 'amqp://mover:secret@old'
  const fileOf = (definitions) => ({ options: { definitions: JSON.stringify(definitions) } })
  const VALID_FILE = fileOf({ queues: [queue('new')] })
  const FILE_WITH_OBSTACLE = fileOf({ queues: [queue('q', { 'x-max-length': 1 })] })

  test.each([
    ['start with an invalid address', ['start', INVALID_ADDRESS], {}, 'rejected'],
    ['start with a malformed file', ['start'], { options: { definitions: '{"secret' } }, 'rejected'],
    ['start with an obstacle', ['start'], FILE_WITH_OBSTACLE, 'conflict'],
    ['back with an invalid address', ['back', INVALID_ADDRESS], {}, 'rejected'],
    ['finish without a migration', ['finish'], {}, 'notFound'],
  ])('has one entry, without a password, for %s', async (_, words, extra, error) => {
    const { node, entries } = setUp()
    await run(node, 'migrate', words, extra)

    expect(entries).toMatchObject([{ kind: 'cluster', name: words[0], detail: 'migration', outcome: 'refused', error }])
    expect(JSON.stringify(entries)).not.toContain('secret')
  })

  test.each([
    ['a start', ['start'], VALID_FILE, 'ok'],
    ['a plan with an obstacle', ['plan'], FILE_WITH_OBSTACLE, 'ok'],
    ['a refused plan', ['plan', INVALID_ADDRESS], {}, 'error'],
    ['a refused status', ['status'], {}, 'error'],
    ['a refused verification', ['verify'], {}, 'error'],
    ['a refused dry run', ['back', INVALID_ADDRESS], DRY_RUN, 'error'],
    ['an address in place of the step', [INVALID_ADDRESS], {}, 'error'],
    ['a usage error', ['finish', 'now'], {}, 'error'],
  ])('records no refusal for %s', async (_, words, extra, kind) => {
    const { node, entries } = setUp()
    const { reply } = await run(node, 'migrate', words, extra)

    expect(reply.kind).toBe(kind)
    expect(entries).toEqual([])
  })
})
