// A CA for one test, built on the OpenSSL 3 command line. It writes each certificate to its folder as NAME.pem and
// NAME-key.pem.
import { execFileSync } from 'node:child_process'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

export interface Wanted {
  /** In OpenSSL's notation, such as `/O=example/CN=client`. */
  readonly subject?: string
  /** `DNS:localhost,IP:127.0.0.1` */
  readonly alternativeNames?: string
  readonly keyType?: 'rsa:1024' | 'rsa:2048' | 'ec'
  /** The issuer, if it is not the CA itself. */
  readonly issuer?: string
  readonly isAuthority?: boolean
  /** Default: 60. */
  readonly days?: number
  /** Further options of `openssl req`, such as `-sha1`. */
  readonly options?: readonly string[]
}

const LOCAL = 'DNS:localhost,IP:127.0.0.1'

export class Authority {
  readonly folder = mkdtempSync(join(tmpdir(), 'warren-authority-'))

  constructor(name = 'test authority') {
    this.issue('ca', { subject: `/CN=${name}`, isAuthority: true, issuer: '' })
  }

  file(name: string): string {
    return join(this.folder, `${name}.pem`)
  }

  issue(name: string, wanted: Wanted = {}): void {
    const { subject = `/CN=${name}`, alternativeNames = LOCAL, keyType = 'ec', issuer = 'ca' } = wanted
    const key = keyType === 'ec' ? ['-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256'] : ['-newkey', keyType]
    const by = issuer === '' ? [] : ['-CA', this.file(issuer), '-CAkey', this.file(`${issuer}-key`)]
    const extensions =
      wanted.isAuthority === true
        ? ['basicConstraints=critical,CA:true', 'keyUsage=critical,keyCertSign,cRLSign']
        : ['basicConstraints=critical,CA:false', `subjectAltName=${alternativeNames}`]
    this.openssl(
      ...['req', '-x509', ...key, '-nodes', '-days', String(wanted.days ?? 60), '-utf8', '-subj', subject, ...by],
      ...(wanted.options ?? []),
      ...extensions.flatMap((extension) => ['-addext', extension]),
      ...['-keyout', this.file(`${name}-key`), '-out', this.file(name)],
    )
  }

  /** Runs OpenSSL in the CA's folder and returns its output. */
  openssl(...args: readonly string[]): string {
    return execFileSync('openssl', args, { cwd: this.folder, encoding: 'utf8', stdio: ['ignore', 'pipe', 'pipe'] })
  }

  remove(): void {
    rmSync(this.folder, { recursive: true, force: true })
  }
}
