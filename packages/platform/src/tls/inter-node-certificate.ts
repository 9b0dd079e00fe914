/** Keeps the certificate and the CAs of the inter-node port current. */
import { type Log, ok, type Result } from '@warren/kernel'
import { readTlsFiles, type TlsFiles, type TlsIdentity } from '@warren/rpc'
import { CertificateWatch } from './certificate-watch.ts'

export interface InterNodeCertificate {
  /** Stays the same object. Every connection that it makes or accepts uses the files that were last loaded. */
  readonly identity: TlsIdentity
  poll(): void
  close(): void
}

/** Fails with one message per problem. `ownHost` is the host in the node's name. */
export function watchInterNodeCertificate(
  files: TlsFiles,
  { ownHost, log }: { readonly ownHost: string; readonly log: Log },
): Result<InterNodeCertificate, readonly string[]> {
  const opened = CertificateWatch.open({
    certFile: files.certFile,
    purpose: 'inter-node port',
    log,
    files: () => [files.certFile, files.keyFile, files.caCertFile],
    read: () => readTlsFiles(files, { ownHost, nowMs: Date.now() }),
  })
  if (!opened.ok) return opened

  const watch = opened.value
  const identity = watch.current
  watch.onRenewed((renewed) => identity.renew(renewed))
  return ok({ identity, poll: () => watch.poll(), close: () => watch.close() })
}
