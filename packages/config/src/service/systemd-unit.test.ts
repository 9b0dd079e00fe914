import { fail, ok } from '@warren/kernel'
import { expect, test } from 'vitest'
import { parseUnit } from './systemd-unit.ts'

const command = (words: string) => `ExecStart={ path=/x ; argv[]=${words} ; ignore_errors=no ; start_time=[n/a] }`

function parse(lines: string[], files = {}, isUpgrade = false) {
  const readFile = (file: string) => (file in files ? ok(files[file]) : { ...fail('no such file'), code: 'ENOENT' })
  return parseUnit(
    ['LoadState=loaded', 'User=warren', ...lines].join('\n'),
    { name: 'warren', root: '/', isUpgrade },
    { readFile },
  )
}

test('the files of variables override the variables of the unit', () => {
  const text = '# A=0\r\nB = plain text \r\n;C=0\r\nD="two\nlines \\"quoted\\""\nE=\'$kept\'\nF=con\\\ntinued\n'
  const lines = [
    'Environment=A=1 B=2 "C=with space" G=a=b H=1',
    'EnvironmentFiles=/etc/default/warren (ignore_errors=no)',
    'EnvironmentFiles=/absent (ignore_errors=yes)',
    'UnsetEnvironment=H',
  ]
  const { environment, problems } = parse(lines, { '/etc/default/warren': text })
  expect(problems).toEqual([])
  expect(environment).toEqual({
    A: '1',
    B: 'plain text',
    C: 'with space',
    D: 'two\nlines "quoted"',
    E: '$kept',
    F: 'continued',
    G: 'a=b',
  })
})

test('a required file of variables that is missing is a problem', () => {
  expect(parse(['EnvironmentFiles=/absent (ignore_errors=no)']).problems).toEqual([expect.stringContaining('/absent')])
})

test.each([
  ['/usr/bin/warren --service', ['--service']],
  ['/usr/bin/taskset -c 0 /usr/bin/warren --data-dir /srv/my data', ['--data-dir', '/srv/my data']],
  [`/usr/bin/warren $FLAGS --name $\{NAME}`, ['--amqp-port', '1', '--name', 'hare']],
  ['/bin/sh -c exec /usr/bin/warren --name $(hostname)', undefined],
  ['/usr/local/bin/start-broker', undefined],
])('the flags of %s', (words, argv) => {
  expect(parse([command(words), 'Environment="FLAGS=--amqp-port 1" NAME=hare']).argv).toEqual(argv)
})

test('an upgrade replaces the command line, unless it comes from a drop-in', () => {
  const lines = [command('/usr/bin/warren --name rabbit@hare'), 'DropInPaths=/own.conf']
  expect(parse(lines, { '/own.conf': '[Service]\nNice=1\n' }, true)).toMatchObject({
    argv: ['--service'],
    environment: { WARREN_INSTALLATION: '/' },
  })
  expect(parse(lines, { '/own.conf': '[Service]\nExecStart=\n' }, true).argv).toEqual(['--name', 'rabbit@hare'])
})

test('the sandbox is not evaluated if the unit has mounts of its own', () => {
  const lines = ['ProtectSystem=strict', 'ProtectHome=yes', 'StateDirectory=warren', 'ReadWritePaths=-/srv/data']
  expect(parse(lines)).toMatchObject({
    hiddenDirectories: ['/home', '/root', '/run/user'],
    writablePaths: ['/var/lib/warren', '/srv/data', '/dev'],
  })
  expect(parse([...lines, 'BindPaths=/a:/b'])).toMatchObject({ hiddenDirectories: [], writablePaths: undefined })
})

test('a writable path must exist, unless it is optional or systemd creates it', () => {
  const lines = ['StateDirectory=warren', 'ReadWritePaths=/srv/log -/srv/data /var/lib/warren/']
  expect(parse(lines).requiredPaths).toEqual(['/srv/log'])
})

test('credentials that systemctl cannot print are read from the unit and its drop-ins', () => {
  const lines = ['Id=warren@a.service', 'FragmentPath=/unit', 'DropInPaths=/drop-in', 'LoadCredential=[unprintable]']
  const { credentials, environment } = parse(lines, {
    '/unit': 'LoadCredential=removed:/old\n',
    '/drop-in': '[Service]\nLoadCredential=\n# LoadCredential=comment:/x\nLoadCredential = key.pem:%E/tls/%i.pem\n',
  })
  expect(credentials).toEqual([{ id: 'key.pem', kind: 'load', value: '/etc/tls/a.pem', isEncrypted: false }])
  expect(environment).toEqual({ CREDENTIALS_DIRECTORY: '/run/credentials/warren@a.service' })
})

test('bind mounts have a source and a target', () => {
  expect(parse(['BindPaths=-/a:/b:rbind', 'BindReadOnlyPaths=/c']).bindMounts).toEqual([
    { source: '/a', target: '/b', isOptional: true },
    { source: '/c', target: '/c', isOptional: false },
  ])
})
