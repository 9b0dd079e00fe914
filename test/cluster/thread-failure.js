// Preloaded into a node. On SIGWINCH, its first I/O thread throws an uncaught error.
import { syncBuiltinESMExports } from 'node:module'
import threads from 'node:worker_threads'

if (threads.isMainThread) {
  threads.Worker = class extends threads.Worker {
    constructor(program, options) {
      const isTarget = options?.name === 'io-1'
      // An I/O thread does not inherit the preloaded modules of its process.
      super(program, isTarget ? { ...options, execArgv: ['--import', import.meta.url] } : options)
      if (isTarget) process.on('SIGWINCH', () => this.postMessage('fail'))
    }
  }
  syncBuiltinESMExports()
} else if (threads.threadName === 'io-1') {
  threads.parentPort.on('message', () => {
    throw new Error('thrown by the test')
  })
}
