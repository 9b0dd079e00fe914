import { fail, ok } from '@warren/kernel'
import { expect, test } from 'vitest'
import { describeConfig } from '../describe-config.ts'
import { loadConfig } from '../load-config.ts'

const FILES = `cluster.ssl_options.cacertfile = tls/ca.pem
cluster.ssl_options.certfile = /etc/node.pem
cluster.ssl_options.keyfile = /etc/node-key.pem
`

function load(file: string, environment: Readonly<Record<string, string>> = {}, argv: readonly string[] = []) {
  const loaded = loadConfig({
    argv: ['--config', 'warren.conf', ...argv],
    environment,
    hostName: 'hare',
    homeDirectory: '/home/op',
    workingDirectory: '/srv',
    readFile: (path) => (path === '/srv/warren.conf' ? ok(file) : { ...fail('ENOENT'), code: 'ENOENT' }),
  })
  if (!loaded.ok) return { problems: loaded.error.problems, exitCode: loaded.error.exitCode }
  return { config: loaded.value.kind === 'config' ? loaded.value.config : undefined }
}

test('without files there is no TLS, with all three there is, and they are absolute', () => {
  expect(load('').config?.interNodeTls).toBe(undefined)
  expect(load(FILES).config?.interNodeTls).toEqual({
    caCertFile: '/srv/tls/ca.pem',
    certFile: '/etc/node.pem',
    keyFile: '/etc/node-key.pem',
    password: undefined,
    checksHost: true,
  })
})

test('flags and environment name them too', () => {
  const environment = { WARREN_CLUSTER_TLS_KEYFILE: '/run/key.pem', WARREN_CLUSTER_TLS_PASSWORD: 'hush' }
  const { config } = load(FILES, environment, ['--cluster-tls-certfile', 'own.pem'])
  expect(config?.interNodeTls).toMatchObject({ certFile: '/srv/own.pem', keyFile: '/run/key.pem', password: 'hush' })
})

test('ctl environment shows the files and not the password', () => {
  const { config } = load(`${FILES}cluster.ssl_options.password = hush\ncluster.ssl_options.verify_hostname = false\n`)
  const described = config === undefined ? {} : describeConfig(config)
  expect(described).toMatchObject({
    'cluster.ssl_options.certfile': '/etc/node.pem',
    'cluster.ssl_options.verify': 'verify_peer',
    'cluster.ssl_options.verify_hostname': false,
  })
  expect(JSON.stringify(described)).not.toContain('hush')
})

test('some of the files, and verify_none, are refused with what would be right', () => {
  expect(load('cluster.ssl_options.certfile = a.pem')).toEqual({
    exitCode: 78,
    problems: [
      'TLS between nodes: cluster.ssl_options.cacertfile and cluster.ssl_options.keyfile missing. Set cacertfile, certfile and keyfile, or none of cluster.ssl_options',
    ],
  })
  expect(load('cluster.ssl_options.password = hush').problems?.[0]).toContain('cacertfile and ')
  expect(load(`${FILES}cluster.ssl_options.verify = verify_none`).problems).toEqual([
    'warren.conf line 4: cluster.ssl_options.verify = "verify_none": nodes always verify each other. Expected verify_peer, for example verify_peer',
  ])
  expect(load(`${FILES}cluster.ssl_options.verify = verify_peer`).config?.interNodeTls).toBeDefined()
})

test.each(['allow', 'prefer', 'require'])('the TLS mode %s is read by its name, and needs the files', (mode) => {
  const line = `cluster.ssl_options.mode = ${mode}`
  expect(load(FILES + line).config?.interNodeTls?.mode).toBe(mode)
  expect(load(line)).toEqual({ exitCode: 78, problems: [expect.stringContaining('keyfile missing')] })
})

test('an unknown TLS mode is refused', () => {
  expect(load(`${FILES}cluster.ssl_options.mode = required`).exitCode).toBe(78)
})

test('nodes compare the TLS mode that applies', () => {
  const files = ['', FILES, `${FILES}cluster.ssl_options.mode = require`]
  const modes = files.map((file) => load(file).config?.comparedSettings['cluster.ssl_options.mode'])
  expect(modes).toEqual(['none', 'require', 'require'])
})

test.each([
  ['no setting', '', true, true],
  ['the mode allow', `${FILES}cluster.ssl_options.mode = allow`, true, true],
  ['required certificates', FILES, true, false],
  ['a port on loopback', 'distribution.listener.interface = 127.0.0.1', true, false],
  ['encryption on', 'cluster.encryption = true', true, false],
  ['encryption off', 'cluster.encryption = false', false, false],
])('encryption with the cookie, and the notice of that default, with %s', (_, file, isEncrypted, hasNotice) => {
  const { encryptsInterNode, comparedSettings, notices } = load(file).config
  expect(encryptsInterNode).toBe(isEncrypted)
  expect(comparedSettings['cluster.encryption']).toBe(String(isEncrypted))
  expect(notices.join().includes('set cluster.encryption = false')).toBe(hasNotice)
})
