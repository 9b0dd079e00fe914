// The node, ctl and the configuration check with the description of the service, below a temporary root directory. A
// script stands in for `systemctl show`; test/service runs the real one. Real processes.
import { execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import {
  chmodSync,
  chownSync,
  cpSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { get } from 'node:https'
import { hostname, tmpdir, userInfo } from 'node:os'
import { dirname, join } from 'node:path'
import { Authority } from '@warren/testkit/certificates'
import { freePort, programFile, until } from '@warren/testkit/nodes'
import { expect, onTestFinished, test } from 'vitest'

const HOST = hostname().split('.')[0]
const NOBODY = 65_534
const SETTINGS = `listeners.tcp.default = 127.0.0.1:0
management.tcp.port = none
prometheus.tcp.port = none
`

function installation(variables = {}) {
  const root = mkdtempSync(join(tmpdir(), 'warren-service-'))
  onTestFinished(() => rmSync(root, { recursive: true, force: true }))
  const write = (path, text, mode = 0o644) => {
    mkdirSync(dirname(join(root, path)), { recursive: true })
    writeFileSync(join(root, path), text, { mode })
  }
  const own = { WARREN_INSTALLATION: root, WARREN_REGISTRY_DIR: join(root, 'run/warren'), ...variables }
  const shown = [
    `User=${userInfo().uid === 0 ? 'root' : userInfo().username}`,
    'ExecStart={ path=/warren ; argv[]=/warren --service ; ignore_errors=no }',
    `Environment=${Object.entries(own)
      .map(([name, value]) => `${name}=${value}`)
      .join(' ')}`,
  ]
  write('bin/systemctl', `#!/bin/sh\necho '${shown.join('\n')}'\n`, 0o755)
  write('run/systemd/system/.keep', '')
  write('etc/warren/warren.conf', SETTINGS)

  const PATH = `${root}/bin:${process.env.PATH}`
  const asWrapper = { PATH, HOME: root, TMPDIR: root, WARREN_UNIT: 'warren.service', WARREN_INSTALLATION: root }
  return {
    root,
    write,
    read: (path) => readFileSync(join(root, path), 'utf8'),
    run: (program, ...words) =>
      new Promise((resolve) =>
        execFile(process.execPath, [programFile(program), ...words], { env: asWrapper }, (error, out, errors) =>
          resolve({ exitCode: error?.code ?? 0, text: out + errors }),
        ),
      ),
    /** Resolves to the log of the start, and a function that stops the node. */
    async start(flags = ['--service'], unit = own) {
      const node = spawn(process.execPath, [programFile('warren'), ...flags], { env: { PATH, HOME: root, ...unit } })
      onTestFinished(() => node.kill('SIGKILL'))
      let log = ''
      for (const output of [node.stdout, node.stderr]) output.on('data', (data) => (log += data))
      await until('the node starts', async () => log.includes('application started') || node.exitCode !== null, 60_000)
      expect(log).toContain('application started')
      return { log, stop: () => node.kill() && once(node, 'exit') }
    },
  }
}

test('SERVICE-2: a name that 0.6 ignored applies only once its line is deleted', { timeout: 180_000 }, async () => {
  const service = installation({ RABBITMQ_NODENAME: 'other@localhost' })
  const data = join(service.root, 'var/lib/warren')
  service.write('own.conf', SETTINGS)
  const flags = ['--name', `rabbit@${HOST}`, '--data-dir', data, '--cookie-file', `${data}/.erlang.cookie`]
  await (await service.start([...flags, '--config', join(service.root, 'own.conf')])).stop()

  // A change of the plugins before the first start is not an ignored setting, and does not release the others.
  const enable = ['rabbitmq-plugins', 'enable', '--offline', 'rabbitmq_event_exchange']
  expect(await service.run('ctl', ...enable)).toMatchObject({ exitCode: 0 })
  const upgraded = await service.start()
  expect(upgraded.log).toContain('the configured node name is ignored')
  expect(service.read('var/lib/warren/ignored-settings').match(/^\w+$/gm)).toEqual(['node_name'])
  expect((await service.run('ctl', 'eval', 'node().')).text).toContain(`rabbit@${HOST}`)
  expect((await service.run('ctl', 'list_exchanges', 'name')).text).toContain('amq.rabbitmq.event')
  await upgraded.stop()

  service.write('var/lib/warren/ignored-settings', '')
  const renamed = await service.start()
  expect((await service.run('ctl', 'eval', 'node().')).text).toContain('other@localhost')
  await renamed.stop()
})

test('only a check without the flags of a node checks the service', { timeout: 120_000 }, async () => {
  const service = installation()
  service.write('etc/warren/conf.d/10.conf', 'heartbeet = 1')
  service.write('own.conf', '')
  const failed = { exitCode: 78, text: expect.stringContaining('heartbeet') }
  expect(await service.run('warren', '--check')).toEqual(failed)
  expect(await service.run('warren', '--check', `--config=${service.root}/etc/warren/warren.conf`)).toEqual(failed)
  expect(await service.run('warren', '--check', '--config', `${service.root}/own.conf`)).toMatchObject({ exitCode: 0 })
})

test("the cluster's event exchange is not added to one node's list, which would enable it again at a restart", {
  timeout: 120_000,
}, async () => {
  const service = installation()
  await service.start()
  const enable = ['rabbitmq-plugins', 'enable', '--online', 'rabbitmq_event_exchange', 'rabbitmq_shovel']
  expect(await service.run('ctl', ...enable)).toMatchObject({ exitCode: 0 })
  expect(service.read('etc/warren/enabled_plugins')).toBe('[rabbitmq_shovel].\n')
})

test('the plugins of a node that was started by hand are its own, also under the name of the service', {
  timeout: 120_000,
}, async () => {
  const service = installation()
  service.write('etc/warren/enabled_plugins', '[].\n')
  service.write('own.conf', SETTINGS)
  const { root } = service
  const flags = ['--config', `${root}/own.conf`, '--data-dir', `${root}/own`, '--cluster-port', '0']
  await service.start(flags, { TMPDIR: root })

  const enable = ['rabbitmq-plugins', 'enable', '--online', 'rabbitmq_shovel']
  expect(await service.run('ctl', ...enable)).toMatchObject({ exitCode: 0 })
  expect(service.read('own/enabled_plugins')).toContain('rabbitmq_shovel')
  expect(service.read('etc/warren/enabled_plugins')).toBe('[].\n')
})

test.runIf(userInfo().uid === 0)(
  "root's ctl does not write through a link that the service has made",
  { timeout: 120_000 },
  async () => {
    const service = installation()
    const data = join(service.root, 'var/lib/warren')
    service.write('etc/of-root', '')
    mkdirSync(data, { recursive: true })
    chmodSync(service.root, 0o755)
    chownSync(data, NOBODY, NOBODY)
    symlinkSync(join(service.root, 'etc/of-root'), join(data, 'enabled_plugins'))

    const result = await service.run('ctl', 'rabbitmq-plugins', 'enable', '--offline', 'rabbitmq_mqtt')
    expect(result).toEqual({ exitCode: 69, text: expect.stringContaining('permission denied') })
    expect(service.read('etc/of-root')).toBe('')
  },
)

test("the service passes its check and starts with RabbitMQ's converted files, and serves each HTTP listener", async () => {
  const { root, write, read, run, start } = installation()
  const authority = new Authority()
  onTestFinished(() => authority.remove())
  authority.issue('localhost')
  const [api, metrics, secureApi, secureMetrics] = [
    await freePort(),
    await freePort(),
    await freePort(),
    await freePort(),
  ]
  write('old/rabbitmq-env.conf', `NODENAME=rabbit@192.0.2.1\nDIST_PORT=${await freePort()}`)
  write('old/enabled_plugins', '[rabbitmq_management].')
  write('old/old-key.pem', 'the old key')
  write(
    'old/advanced.config',
    '[{rabbit, [{ssl_options, [{certfile, "/etc/rabbitmq/old.pem"}, {password, "old"}, {keyfile, "/etc/rabbitmq/old-key.pem"}]}]}].',
  )
  write(
    'old/rabbitmq.conf',
    `listeners.tcp.default = 192.0.2.1:0
    listeners.ssl.default = 192.0.2.1:0
    management.listeners.tcp.a = 192.0.2.1:${api}
    management.listeners.ssl.a = 192.0.2.1:${secureApi}
    prometheus.listeners.tcp.a = ${metrics}
    prometheus.listeners.ssl.a = 192.0.2.1:${secureMetrics}
    cluster_formation.classic_config.nodes.1 = rabbit@192.0.2.1`,
  )
  const words = [
    'migrate',
    'config',
    join(root, 'old'),
    '--nodes',
    'localhost=127.0.0.1',
    '--output',
    join(root, 'new'),
  ]
  expect(await run('ctl', ...words, '--dry-run')).toMatchObject({ exitCode: 64 })
  expect(await run('ctl', ...words, '--certificates', root)).toMatchObject({ exitCode: 78 })
  const converted = await run('ctl', ...words, '--certificates', authority.folder)
  expect(converted).toEqual({ exitCode: 0, text: expect.stringContaining('old-key.pem: not copied') })
  expect(read('new/localhost/advanced.config')).not.toContain('password')

  cpSync(join(root, 'new/localhost'), join(root, 'etc/warren'), { recursive: true })
  expect(await run('warren', '--check', '--fail-on-warnings')).toMatchObject({ exitCode: 0 })
  const node = await start()
  const headers = { authorization: `Basic ${btoa('guest:guest')}` }
  const ca = readFileSync(authority.file('ca'))
  const plain = async (port, path) => (await fetch(`http://127.0.0.1:${port}${path}`, { headers })).status
  const secure = async (port, path) =>
    (await once(get({ host: '127.0.0.1', port, path, headers, ca, agent: false }), 'response'))[0].resume().statusCode
  const statuses = [
    plain(api, '/api/overview'),
    plain(metrics, '/metrics'),
    secure(secureApi, '/api/overview'),
    secure(secureMetrics, '/metrics'),
  ]
  expect(await Promise.all(statuses)).toEqual([200, 200, 200, 200])
  await node.stop()

  write('etc/warren/conf.d/old.conf', 'listeners.tcp.default = 192.0.2.1:5672')
  expect((await run('warren', '--check')).text).toContain('192.0.2.1 is not an address of this machine')
}, 120_000)
