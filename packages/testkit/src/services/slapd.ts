// An LDAP server for one test: OpenLDAP's slapd on loopback, with a few users and groups.
import { execFileSync, spawn, spawnSync } from 'node:child_process'
import { mkdirSync, writeFileSync } from 'node:fs'
import { connect } from 'node:net'
import { join } from 'node:path'
import { freePort, until } from '../nodes/index.ts'

const SLAPD = '/usr/sbin/slapd'

export const hasSlapd = spawnSync(SLAPD, ['-VV'], { stdio: 'ignore' }).error === undefined

export interface Slapd {
  readonly port: number
  /** The server still accepts connections, but answers nothing until `resume`. */
  freeze(): void
  resume(): void
  stop(): void
}

/** `entries`: LDIF below dc=example,dc=org. Other DNs get a referral. `certificates`: files for StartTLS. */
export async function startSlapd(
  folder: string,
  entries: string,
  certificates: { readonly cert: string; readonly key: string },
): Promise<Slapd> {
  const port = await freePort()
  mkdirSync(join(folder, 'directory'))
  const config = join(folder, 'slapd.conf')
  writeFileSync(
    config,
    [
      ...['core', 'cosine', 'inetorgperson'].map((schema) => `include /etc/ldap/schema/${schema}.schema`),
      ...['modulepath /usr/lib/ldap', 'moduleload back_mdb', `pidfile ${join(folder, 'slapd.pid')}`],
      ...[`TLSCertificateFile ${certificates.cert}`, `TLSCertificateKeyFile ${certificates.key}`],
      'referral ldap://127.0.0.1:1/',
      ...['database mdb', 'suffix "dc=example,dc=org"', `directory ${join(folder, 'directory')}`],
      ...['rootdn "cn=root,dc=example,dc=org"', 'rootpw rootpass'],
      'access to attrs=userPassword by anonymous auth',
      'access to * by users read by anonymous none',
      '',
    ].join('\n'),
  )
  writeFileSync(join(folder, 'entries.ldif'), entries)
  execFileSync('slapadd', ['-f', config, '-l', join(folder, 'entries.ldif')], { stdio: 'pipe' })
  const child = spawn(SLAPD, ['-f', config, '-h', `ldap://127.0.0.1:${port}`, '-d', '0'], { stdio: 'ignore' })
  await until('slapd listens', () => {
    const socket = connect(port, '127.0.0.1')
    return new Promise((done) => {
      socket.on('connect', () => done(true)).on('error', () => done(false))
      socket.on('connect', () => socket.destroy())
    })
  })
  return {
    port,
    freeze: () => void child.kill('SIGSTOP'),
    resume: () => void child.kill('SIGCONT'),
    stop: () => void child.kill('SIGKILL'),
  }
}
