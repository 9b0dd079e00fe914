// A memory disk that records its calls, and can delay or fail a chosen one.

import { MemoryDisk } from '@warren/fakes'
import type { DiskDone, DiskFile } from '@warren/kernel'

/** The disk completes its calls in promise callbacks, which have all run by the next turn. */
export function nextTurn(): Promise<void> {
  return new Promise((resolve) => setImmediate(resolve))
}

/** Whether the promise is still pending in the next turn. */
export function isPending(promise: Promise<unknown>): Promise<boolean> {
  return Promise.race([promise.then(() => false), nextTurn().then(() => true)])
}

/** Shortens `messages-000001.segment` to `1.segment`, and likewise the files of a stream's segment at index 1. */
export function shortName(name: string): string {
  return name.replace(/messages-0*/, '').replace(/\d{16}[-\d]*/, (start) => String(Number.parseInt(start, 10)))
}

export class RecordingDisk extends MemoryDisk {
  #calls: string[] = []
  readonly #rules: { readonly pattern: RegExp; readonly before: () => Promise<void> }[] = []

  /** Returns the matching calls since the last `takeCalls`, with short file names. */
  takeCalls(pattern = /./): string[] {
    return this.#calls.splice(0).filter((call) => pattern.test(call))
  }

  failOnce(pattern: RegExp, error: Error): void {
    this.#rules.push({ pattern, before: () => Promise.reject(error) })
  }

  /** The next matching call waits for the returned function, and fails if that function receives an error. */
  delayOnce(pattern: RegExp): (error?: Error) => void {
    const { promise, resolve, reject } = Promise.withResolvers<void>()
    this.#rules.push({ pattern, before: () => promise })
    return (error) => (error === undefined ? resolve() : reject(error))
  }

  override async open(name: string, mode: 'create' | 'existing'): Promise<DiskFile> {
    const file = await this.#call(`${mode === 'create' ? 'create' : 'open'} ${name}`, () => super.open(name, mode))
    const withCallback = (call: string, run: (done: DiskDone) => void, done: DiskDone): void => {
      this.#call(call, async () => {}).then(() => run(done), done)
    }
    return {
      name,
      write: (buffers, offset, done) =>
        withCallback(`write ${name} at ${offset}`, (ended) => file.write(buffers, offset, ended), done),
      sync: (done) => withCallback(`sync ${name}`, (ended) => file.sync(ended), done),
      read: (target, offset) => this.#call(`read ${name} at ${offset}`, () => file.read(target, offset)),
      preallocate: (bytes) => this.#call(`preallocate ${name} to ${bytes}`, () => file.preallocate(bytes)),
      close: () => this.#call(`close ${name}`, () => file.close()),
      size: () => file.size(),
      truncate: (bytes) => this.#call(`truncate ${name} to ${bytes}`, () => file.truncate(bytes)),
    }
  }

  override replaceFile(name: string, ...parts: readonly Uint8Array[]): Promise<void> {
    return this.#call(`replace ${name}`, () => super.replaceFile(name, ...parts))
  }

  override remove(name: string): Promise<void> {
    return this.#call(`remove ${name}`, () => super.remove(name))
  }

  override rename(name: string, newName: string): Promise<void> {
    return this.#call(`rename to ${newName}`, () => super.rename(name, newName))
  }

  override syncDirectory(): Promise<void> {
    return this.#call('sync directory', () => super.syncDirectory())
  }

  async #call<Value>(text: string, run: () => Promise<Value>): Promise<Value> {
    const call = shortName(text)
    this.#calls.push(call)
    const at = this.#rules.findIndex(({ pattern }) => pattern.test(call))
    if (at >= 0) await this.#rules.splice(at, 1)[0]?.before()
    return run()
  }
}
