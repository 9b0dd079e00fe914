import { execFileSync } from 'node:child_process'
import { chmodSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { describe, expect, onTestFinished, test } from 'vitest'
import { findDataVolume } from './data-volume.ts'
import { findRabbitmqData } from './rabbitmq-data.ts'

interface Layout {
  /** Paths below the test's folder, in which `lib` stands for /var/lib/rabbitmq. */
  readonly files?: readonly string[]
  /** The contents of the files that are not empty. */
  readonly json?: Readonly<Record<string, object>>
  readonly mounts?: readonly string[]
  readonly variables?: Readonly<Record<string, string>>
}

function volumeWith(
  { json = {}, files = Object.keys(json), mounts = [], variables = {} }: Layout,
  name = 'rabbit@hare',
) {
  const top = mkdtempSync(join(tmpdir(), 'warren-volume-'))
  onTestFinished(() => rmSync(top, { recursive: true }))
  const mountPoints = ['lib', ...mounts].map((path) => join(top, path))
  for (const folder of [...mountPoints, ...files.map((file) => dirname(join(top, file)))])
    mkdirSync(folder, { recursive: true })
  for (const file of files) writeFileSync(join(top, file), JSON.stringify(json[file]) ?? '')

  const paths = Object.entries({ WARREN_VOLUME: 'lib', ...variables }).map(([name, path]) => [name, join(top, path)])
  const volume = findDataVolume(Object.fromEntries(paths), name, () => ['/', ...mountPoints])
  const relative = (text: string): string => text.replaceAll(`${top}/`, '')
  const { dataDirectory: chosen, rabbitmqDirectories, pidFile } = volume
  return {
    chosen: relative(chosen.ok ? chosen.value : chosen.error),
    pidFile: relative(pidFile),
    shared: volume.sharedVolumeDirectory && relative(volume.sharedVolumeDirectory),
    rabbitmqData: chosen.ok ? findRabbitmqData(chosen.value, rabbitmqDirectories).map(relative) : [],
  }
}

describe('the data directory', () => {
  test('does not follow the variables of RabbitMQ outside a container', () => {
    expect(findDataVolume({ RABBITMQ_MNESIA_BASE: '/data' }, 'rabbit@hare')).toBeUndefined()
  })

  test.each<[string, Layout, string]>([
    ['a volume on /var/lib/rabbitmq', {}, 'lib/mnesia/warren'],
    ['a volume on mnesia', { mounts: ['lib/mnesia'] }, 'lib/mnesia/warren'],
    ["a volume on the node's directory", { mounts: ['lib/mnesia/rabbit@hare'] }, 'lib/mnesia/rabbit@hare/warren'],
    ['such a volume under another name', { mounts: ['lib/mnesia/rabbit@old'] }, 'lib/mnesia/rabbit@old/warren'],
    ['RABBITMQ_MNESIA_BASE', { variables: { RABBITMQ_MNESIA_BASE: 'data' } }, 'data/warren'],
    ['RABBITMQ_MNESIA_DIR', { variables: { RABBITMQ_MNESIA_BASE: 'a', RABBITMQ_MNESIA_DIR: 'b' } }, 'b/warren'],
    ['a volume of 0.3.0', { files: ['lib/warren/node.json'] }, 'lib/warren'],
    ['an empty volume on the directory of 0.3.0', { mounts: ['lib/warren'] }, 'lib/warren'],
    [
      'data under an earlier name',
      { files: ['lib/mnesia/rabbit@old/warren/node.json'] },
      'lib/mnesia/rabbit@old/warren',
    ],
    [
      'data of 0.3.0, which ignored a variable that names no volume',
      { files: ['lib/warren/node.json'], variables: { RABBITMQ_MNESIA_BASE: 'data' } },
      'lib/warren',
    ],
  ])('is in the volume with %s', (_, layout, expected) => {
    expect(volumeWith(layout).chosen).toBe(expected)
  })

  test('is refused if 0.3.0 has left the data beside the volume', () => {
    const { chosen } = volumeWith({ files: ['lib/warren/node.json'], mounts: ['lib/mnesia'] })
    expect(chosen).toContain('is in lib/warren, outside the volume on lib/mnesia')
    expect(chosen).toContain('mv lib/warren lib/mnesia/warren')
  })

  test('is not guessed if two nodes have left data', () => {
    const { chosen } = volumeWith({ files: ['lib/warren/node.json', 'lib/mnesia/warren/node.json'] })
    expect(chosen).toContain('more than one node was found: lib/mnesia/warren, lib/warren')
  })
})

describe('a shared volume', () => {
  const FIRST = { 'lib/mnesia/warren/node.json': { name: 'rabbit@a' } }
  const TWO = { ...FIRST, 'lib/mnesia/rabbit@b/warren/node.json': { name: 'rabbit@b' } }

  test('is not assumed while the only data may be that of this node under an earlier name', () => {
    expect(volumeWith({ json: FIRST })).toMatchObject({
      chosen: 'lib/mnesia/warren',
      shared: 'lib/mnesia/rabbit@hare/warren',
    })
  })

  test.each([
    ['rabbit@a', 'lib/mnesia/warren'],
    ['rabbit@b', 'lib/mnesia/rabbit@b/warren'],
    ['rabbit@new', 'lib/mnesia/rabbit@new/warren'],
  ])('has a folder for %s', (name, expected) => {
    expect(volumeWith({ json: TWO }, name).chosen).toBe(expected)
  })

  test('keeps the folder of a node that is being renamed', () => {
    const json = { ...TWO, 'lib/mnesia/warren/boot-intent.json': { rename: [['rabbit@a', 'rabbit@hare']] } }
    expect(volumeWith({ json }).chosen).toBe('lib/mnesia/warren')
  })

  test.each(['0123456789ab', 'mq-7d9f8c6b54-x2k4z', 'mq.1.q8w7e6r5t4y3u2i1o0p9a8s7d', '10.0.0.7'])(
    'does not let a container with the generated name %s start empty',
    (host) => {
      expect(volumeWith({ json: FIRST }, `rabbit@${host}`).shared).toBeUndefined()
      expect(volumeWith({ json: TWO }, `rabbit@${host}`).chosen).toContain('Set WARREN_DATA_DIR')
    },
  )

  test('does not let a node start empty whose data another node has adopted', () => {
    const json = { 'lib/mnesia/warren/node.json': { name: 'rabbit@a', formerName: 'rabbit@hare' } }
    expect(volumeWith({ json }).shared).toBeUndefined()
  })
})

test("the PID file has RabbitMQ's path", () => {
  expect(volumeWith({}).pidFile).toBe('lib/mnesia/rabbit@hare.pid')
  expect(volumeWith({ variables: { RABBITMQ_MNESIA_DIR: 'data/node' } }).pidFile).toBe('data/node.pid')
})

describe("RabbitMQ's data", () => {
  test.each<[Layout, string]>([
    [{ files: ['lib/mnesia/rabbit@hare/schema.DAT'] }, 'lib/mnesia/rabbit@hare'],
    [{ files: ['lib/mnesia/rabbit@0123abcd/coordination/names.dets'] }, 'lib/mnesia/rabbit@0123abcd'],
    [{ files: ['data/msg_stores/x'], variables: { RABBITMQ_MNESIA_DIR: 'data' } }, 'data'],
    [{ files: ['data/a@b/schema.DAT'], variables: { RABBITMQ_MNESIA_BASE: 'data' } }, 'data/a@b'],
  ])('is found with %j', (layout, expected) => {
    expect(volumeWith(layout).rabbitmqData).toEqual([expected])
  })

  test('does not include its cookie, PID file or unpacked plugins', () => {
    const files = ['lib/.erlang.cookie', 'lib/mnesia/rabbit@a.pid', 'lib/mnesia/rabbit@a-plugins-expand/x']
    expect(volumeWith({ files }).rabbitmqData).toEqual([])
  })

  test('does not concern a node that has data of its own', () => {
    expect(volumeWith({ files: ['lib/mnesia/rabbit@a/schema.DAT', 'lib/warren/node.json'] }).rabbitmqData).toEqual([])
  })
})

describe('a directory that the user cannot read', () => {
  /** Root can read everything, so another process makes the choice as nobody. */
  function chosenWithClosed(closed) {
    const top = mkdtempSync(join(tmpdir(), 'warren-volume-'))
    mkdirSync(join(top, closed), { recursive: true })
    chmodSync(top, 0o755)
    chmodSync(join(top, closed), 0)
    onTestFinished(() => {
      chmodSync(join(top, closed), 0o700)
      rmSync(top, { recursive: true })
    })
    const program = `
      const { findDataVolume } = await import(${JSON.stringify(join(import.meta.dirname, 'data-volume.ts'))})
      if (process.getuid() === 0) process.seteuid(65534)
      const chosen = findDataVolume({ WARREN_VOLUME: process.argv[1] }, 'rabbit@hare', () => ['/']).dataDirectory
      console.log(chosen.ok ? chosen.value : chosen.error)`
    const output = execFileSync(process.execPath, ['--input-type=module', '--eval', program, top], { encoding: 'utf8' })
    return output.trim().replaceAll(`${top}/`, '')
  }

  test.each(['mnesia/warren', 'mnesia/rabbit@old'])('stops the start if it is %s', (closed) => {
    expect(chosenWithClosed(closed)).toMatch(new RegExp(`^${closed}.* this user cannot read it`))
  })

  test('is ignored if it belongs to no node', () => {
    expect(chosenWithClosed('mnesia/lost+found')).toBe('mnesia/warren')
  })
})
