/** The files of TLS between nodes, read once and checked, so that what does not fit is told before anybody connects. */
import { fail, ok, type Result } from '@warren/kernel'
import { certificateProblems } from './certificate-check.ts'
import { readCertificates, readPrivateKey } from './pem-files.ts'
import { TlsIdentity } from './tls-identity.ts'

export interface TlsFiles {
  /** PEM: the authorities whose certificates are accepted, and nobody else's. */
  readonly caCertFile: string
  /** PEM: our certificate first, then those between it and the authority, if any. */
  readonly certFile: string
  /** PEM. */
  readonly keyFile: string
  /** Of the key file, when that is encrypted. */
  readonly password?: string | undefined
  /** Whether the certificate of a node that we dial has to be for the host in its name. */
  readonly checksHost: boolean
}

interface TlsFilesUse {
  /** Our own host, when others dial us: our certificate has to be for it. */
  readonly ownHost?: string
  readonly nowMs: number
}

/** Fails with every problem, each a sentence that names the file, what is wrong and what would be right. */
export function readTlsFiles(files: TlsFiles, use: TlsFilesUse): Result<TlsIdentity, readonly string[]> {
  const authorities = readCertificates(files.caCertFile, 'certificates of authorities')
  const chain = readCertificates(files.certFile, "this side's certificate")
  const key = readPrivateKey(files.keyFile, files.password)
  const problems: string[] = []
  for (const part of [authorities, chain, key]) if (!part.ok) problems.push(part.error)
  if (!authorities.ok || !chain.ok || !key.ok) return fail(problems)
  const ownHost = files.checksHost ? use.ownHost : undefined
  const parts = { authorities: authorities.value, chain: chain.value, key: key.value }
  problems.push(...certificateProblems({ ...parts, files, ownHost, nowMs: use.nowMs }))
  if (problems.length > 0) return fail(problems)
  return ok(
    new TlsIdentity({
      authorities: authorities.value.map(String),
      chain: chain.value.map(String).join(''),
      key: key.value.export({ type: 'pkcs8', format: 'pem' }).toString(),
      expiresAtMs: Date.parse(chain.value[0]?.validTo ?? ''),
      checksHost: files.checksHost,
      ownHost: use.ownHost,
    }),
  )
}
