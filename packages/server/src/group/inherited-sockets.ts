/**
 * Node.js passes a socket to another thread with a plain `dup`, which drops close-on-exec. A child process inherits such
 * a socket, and would keep it open after the node has closed it. So the parent lists its sockets, and the child closes them.
 */
import { closeSync, fstatSync, readdirSync } from 'node:fs'
import { FIRST_NODE_STDERR } from './group-messages.ts'

/** Call it immediately before the spawn. Only the main thread accepts clients, so none can be added in between. */
export function listSocketInodes(): readonly number[] {
  // An I/O thread may return a socket meanwhile, which changes its descriptor and can hide it from one pass.
  return [...new Set([...openSockets().values(), ...openSockets().values()])]
}

/** Keeps the descriptors that the parent has passed on purpose, and the sockets that preloaded modules have opened. */
export function closeInheritedSockets(parentInodes: readonly number[]): void {
  const inherited = new Set(parentInodes)
  for (const [descriptor, inode] of openSockets())
    if (descriptor > FIRST_NODE_STDERR && inherited.has(inode)) closeSync(descriptor)
}

/** The inode of each descriptor that is a socket. Node groups run only on Linux. */
function openSockets(): ReadonlyMap<number, number> {
  const sockets = new Map<number, number>()
  for (const descriptor of attempt(() => readdirSync('/proc/self/fd').map(Number)) ?? []) {
    const stats = attempt(() => fstatSync(descriptor))
    if (stats?.isSocket() === true) sockets.set(descriptor, stats.ino)
  }
  return sockets
}

function attempt<Value>(read: () => Value): Value | undefined {
  try {
    return read()
  } catch {
    return undefined // The descriptor has been closed, or none is free, in which case the spawn fails too.
  }
}
