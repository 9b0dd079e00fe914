import { describe, expect, test } from 'vitest'
import { config, problems, warnings } from '../../test-support/config-fixture.ts'

const MAIN = '/etc/warren/warren.conf'
const VARIABLES = '/etc/warren/rabbitmq-env.conf'
const PLUGINS = '/etc/warren/enabled_plugins'
const DATA = '/var/lib/warren'
const OWN_COMMAND = ['--data-dir', '/srv/data', '--config', MAIN]

function service(files = {}, variables = {}, argv = ['--service']) {
  return { files: { [MAIN]: '', ...files }, environment: { WARREN_INSTALLATION: '/', ...variables }, argv }
}

describe('the files of the service', () => {
  test('the installation supplies the name and the paths', () => {
    expect(config(service({ [MAIN]: 'log.file = rabbit.log' }))).toMatchObject({
      nodeName: 'rabbit@hare',
      isNodeNamed: false,
      dataDirectory: DATA,
      cookieFile: `${DATA}/.erlang.cookie`,
      pluginsFile: PLUGINS,
      logOutputs: expect.arrayContaining([expect.objectContaining({ path: '/var/log/warren/rabbit.log' })]),
      warnings: [],
    })
  })

  const BESIDE = {
    '/etc/warren/conf.d/10-listeners.conf': 'listeners.tcp.default = 127.0.0.1:5672',
    '/etc/warren/advanced.config': '[{rabbit, [{channel_max, 77}]}].',
    [PLUGINS]: '[rabbitmq_mqtt].',
    [VARIABLES]: 'DIST_PORT=25000',
  }

  test.each([[['--service']], [OWN_COMMAND]])('the files beside the main file apply with %s', (argv) => {
    expect(config(service(BESIDE, {}, argv))).toMatchObject({
      amqpListeners: [{ host: '127.0.0.1', port: 5672 }],
      channelMax: 77,
      plugins: ['rabbitmq_mqtt'],
      clusterPort: 25_000,
      warnings: [],
    })
  })

  test.each([[[]], [['--config', MAIN]]])('a node that is started by hand with %s uses none of them', (argv) => {
    expect(config({ files: { [MAIN]: '', ...BESIDE }, argv })).toMatchObject({
      dataDirectory: '/srv/.warren/rabbit@hare',
      cookieFile: '/home/op/.erlang.cookie',
      plugins: [],
      clusterPort: 25_672,
      openSocketDirectory: undefined,
    })
  })

  test('a list of plugins may have a comment and any line ending', () => {
    for (const end of ['\n', '\r\n', '\r'])
      expect(config(service({ [PLUGINS]: `% MQTT${end}[rabbitmq_mqtt].${end}` })).plugins).toEqual(['rabbitmq_mqtt'])
  })

  test('a command line with a main file in another directory uses none of them', () => {
    const given = service({ ...BESIDE, '/srv/own.conf': '' }, {}, ['--config', '/srv/own.conf'])
    expect(config(given)).toMatchObject({ configFiles: ['/srv/own.conf'], plugins: [] })
  })

  test('rabbitmq.conf replaces or overrides warren.conf', () => {
    const rabbitmq = { '/etc/warren/rabbitmq.conf': 'heartbeat = 7' }
    expect(config({ ...service(), files: rabbitmq }).configFiles).toEqual(['/etc/warren/rabbitmq.conf'])
    const both = service({ ...rabbitmq, [MAIN]: 'heartbeat = 5\nchannel_max = 9' })
    expect(config(both)).toMatchObject({ heartbeatSeconds: 7, channelMax: 9 })
  })

  test('a missing main file, or a file that cannot be read, prevents the start', () => {
    expect(problems({ ...service(), files: {} })).toEqual([expect.stringContaining(`${MAIN}: cannot be read`)])
    expect(problems(service({ [VARIABLES]: 'CONFIG_FILE=/etc/rabbitmq/rabbitmq' }))).toEqual([
      expect.stringContaining('/etc/rabbitmq/rabbitmq does not exist'),
    ])
    for (const file of [...Object.keys(BESIDE), '/etc/warren/rabbitmq.conf'])
      expect(problems(service({ [file]: new Error('EACCES: denied') })).join(), file).toContain(`${file}: cannot be`)
  })

  test('a warning names the files that are not read, and no others', () => {
    const files = {
      [MAIN]: 'include more.conf\nload_definitions = /etc/warren/definitions.json',
      '/etc/warren/more.conf': '',
      '/etc/warren/definitions.json': '{}',
      '/etc/warren/nodes.conf': '',
      '/etc/warren/advanced.conf': '',
      '/etc/warren/conf.d/10-tls.CONF': '',
    }
    expect(warnings(service(files))).toEqual([
      expect.stringContaining('them: /etc/warren/advanced.conf, /etc/warren/conf.d/10-tls.CONF. The name'),
    ])
  })

  test('warren@.service reads only nodes.conf, and a warning names the other files', () => {
    const NODES = '/etc/warren/nodes.conf'
    const given = { files: { [NODES]: '', [MAIN]: '', [PLUGINS]: '[].' }, argv: ['--config', NODES] }
    expect(warnings(given)).toEqual([])
    const { configFiles, plugins, warnings: named } = config({ ...given, files: { ...given.files, ...BESIDE } })
    expect({ configFiles, plugins }).toEqual({ configFiles: [NODES], plugins: [] })
    expect(named).toEqual([expect.stringContaining(`${Object.keys(BESIDE).sort().join(', ')}. A node`)])
  })

  test('a warning reports a cookie variable that the cookie file overrides', () => {
    const given = (files) => service(files, { RABBITMQ_ERLANG_COOKIE: 'GIVEN' })
    const file = `${DATA}/.erlang.cookie`
    expect(warnings(given({}))).toEqual([])
    expect(warnings(given({ [file]: 'GIVEN\n' }))).toEqual([])
    expect(warnings(given({ [file]: 'STORED' }))).toEqual([expect.stringMatching(/^RABBITMQ_ERLANG_COOKIE is ignored/)])
  })

  test('SERVICE-1: flags override variables, which override rabbitmq-env.conf', () => {
    const files = { [VARIABLES]: 'NODENAME=file\nUSE_LONGNAME=true' }
    const variables = { RABBITMQ_NODENAME: 'variable', WARREN_DATA_DIR: '/srv/data' }
    expect(config(service(files))).toMatchObject({ nodeName: 'file@hare.example.org', isNodeNamed: false })
    expect(config(service(files, variables))).toMatchObject({
      nodeName: 'variable@hare.example.org',
      dataDirectory: '/srv/data',
    })
    const flagged = service(files, variables, ['--service', '--name', 'flag@host'])
    expect(config(flagged)).toMatchObject({ nodeName: 'flag@host', isNodeNamed: true })
  })
})

describe('SERVICE-2: the data of 0.6', () => {
  const LIST = `${DATA}/ignored-settings`
  const FORMER = { [`${DATA}/node.json`]: '{"name":"rabbit@hare"}', [`${DATA}/enabled_plugins`]: '[rabbitmq_mqtt].' }
  const IGNORED = { ...FORMER, [VARIABLES]: 'NODENAME=other', [PLUGINS]: '[rabbitmq_stomp].' }
  const DROP_IN = { WARREN_DATA_DIR: '/srv/other', WARREN_COOKIE_FILE: '/srv/cookie' }
  const KEPT = {
    nodeName: 'rabbit@hare',
    dataDirectory: DATA,
    cookieFile: `${DATA}/.erlang.cookie`,
    plugins: ['rabbitmq_mqtt'],
  }

  test('the node keeps its name, data, cookie and plugins, and warns of each ignored setting', () => {
    const loaded = config(service(IGNORED, DROP_IN))
    expect(loaded).toMatchObject(KEPT)
    expect(loaded.ignoredSettings).toEqual({
      file: LIST,
      settings: ['node_name', 'data_dir', 'cookie', 'enabled_plugins'],
      isStored: false,
      isPending: true,
    })
    expect(loaded.warnings.filter((text) => text.includes(LIST))).toHaveLength(4)
  })

  test.each([
    'USE_LONGNAME=true',
    'ENABLED_PLUGINS=rabbitmq_stomp',
    'ENABLED_PLUGINS_FILE=/etc/rabbitmq/enabled_plugins',
    'COOKIE_FILE=/srv/cookie',
    'MNESIA_BASE=/var/lib/rabbitmq/mnesia',
  ])('%s in rabbitmq-env.conf changes none of them', (line) => {
    expect(config(service({ ...FORMER, [VARIABLES]: line }))).toMatchObject(KEPT)
  })

  test('a setting applies once its line is deleted', () => {
    expect(config(service({ ...IGNORED, [LIST]: '# data_dir\r\nnode_name\r\n' }, DROP_IN))).toMatchObject({
      nodeName: 'rabbit@hare',
      dataDirectory: '/srv/other',
      cookieFile: '/srv/cookie',
      plugins: ['rabbitmq_stomp'],
      ignoredSettings: { settings: ['node_name'], isStored: true },
    })
  })

  test.each(['[rabbitmq_mqtt]', '[rabbitmq_mqtt,].'])('the malformed list %s does not replace the plugins', (text) => {
    expect(config(service({ ...FORMER, [PLUGINS]: text }))).toMatchObject(KEPT)
  })

  test('a copy of the same plugins in the configuration directory is used', () => {
    const loaded = config(service({ ...FORMER, [PLUGINS]: '[ rabbitmq_mqtt ].\n' }))
    expect(loaded).toMatchObject({ pluginsFile: PLUGINS, ignoredSettings: { settings: [] }, warnings: [] })
  })

  test('the variables that a command line of the operator already obeyed still apply', () => {
    const files = { '/srv/other/node.json': '{"name":"own@hare"}', [VARIABLES]: 'NODENAME=other' }
    const given = service(files, { ...DROP_IN, WARREN_NAME: 'own' }, ['--config', MAIN])
    expect(config(given)).toMatchObject({ nodeName: 'own@hare', dataDirectory: '/srv/other', warnings: [] })
  })

  test('a command line of the operator keeps its name and cookie against rabbitmq-env.conf', () => {
    const files = { '/srv/data/node.json': '{"name":"rabbit@hare"}', [VARIABLES]: 'NODENAME=other\nERLANG_COOKIE=NEW' }
    expect(config(service(files, {}, OWN_COMMAND))).toMatchObject({
      nodeName: 'rabbit@hare',
      cookieFile: '/home/op/.erlang.cookie',
      isCookieFileNamed: true,
    })
  })

  test('a cookie variable that the cookie file overrides is not listed, because deleting its line would not apply it', () => {
    const files = { ...FORMER, [VARIABLES]: 'ERLANG_COOKIE=NEW' }
    expect(config(service(files)).ignoredSettings.settings).toEqual([])
  })

  test('a node that this release has run in another directory does not return to abandoned data of 0.6', () => {
    // The operator has replaced the flags of a drop-in with variables.
    const own = { '/srv/other/node.json': '{"name":"own@hare"}', '/srv/other/ignored-settings': '' }
    expect(config(service({ ...FORMER, ...own }, { ...DROP_IN, WARREN_NAME: 'own' }))).toMatchObject({
      nodeName: 'own@hare',
      dataDirectory: '/srv/other',
      cookieFile: '/srv/cookie',
      warnings: [],
    })
  })

  test('a restored node that has the configured name keeps that name', () => {
    const files = { [`${DATA}/node.json`]: '{"name":"other@hare"}', [VARIABLES]: 'NODENAME=other' }
    expect(config(service(files)).nodeName).toBe('other@hare')
  })
})
