/**
 * Finds out whether a TLS socket has read a part of a record, which Node.js does not report. Node.js passes each record
 * on as one chunk, and an AEAD cipher adds a constant to its size, so any other encrypted bytes are an incomplete record.
 */
import type { TLSSocket } from 'node:tls'
import { acceptedSocket } from '@warren/platform/client-sockets'

/** ChaCha20 in TLS 1.2; TLS 1.3; AES-GCM in TLS 1.2; TLS 1.3 with Java's padding. */
const RECORD_OVERHEADS = [21, 22, 29, 38]
const AEAD_CIPHER = /GCM|CHACHA20/

interface Sample {
  readonly records: number
  /** The encrypted bytes so far, less the decrypted ones. */
  readonly overheadBytes: number
}

export class TlsRecords {
  readonly #socket: TLSSocket
  #records = 0
  #decryptedBytes = 0
  /** The last sample that was taken between two records. The first one is assumed to be. */
  #boundary: Sample | undefined = undefined
  /** Finds the boundaries again after a key update, or if that assumption was wrong. */
  #previous: Sample | undefined = undefined

  constructor(socket: TLSSocket) {
    this.#socket = socket
  }

  /** Hot path. */
  decrypted(bytes: number): void {
    this.#records += 1
    this.#decryptedBytes += bytes
    this.#boundary ??= this.#sample()
  }

  /** Call it between reads. Always false with other ciphers. */
  isIncomplete(): boolean {
    const boundary = this.#boundary
    if (boundary === undefined || !AEAD_CIPHER.test(this.#socket.getCipher()?.name ?? '')) return false

    const now = this.#sample()
    const previous = this.#previous ?? boundary
    const isBoundary =
      areWholeRecords(boundary, now) || (now.records > previous.records && areWholeRecords(previous, now))
    this.#previous = now
    if (isBoundary) this.#boundary = now
    return !isBoundary
  }

  #sample(): Sample {
    const encryptedBytes = acceptedSocket(this.#socket)?.bytesRead ?? 0
    return { records: this.#records, overheadBytes: encryptedBytes - this.#decryptedBytes }
  }
}

function areWholeRecords(from: Sample, to: Sample): boolean {
  return RECORD_OVERHEADS.some((bytes) => to.overheadBytes - from.overheadBytes === bytes * (to.records - from.records))
}
