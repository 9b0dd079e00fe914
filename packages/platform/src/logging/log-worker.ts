/** The program of a `LogThread`. */
import { writeFileSync } from 'node:fs'
import { type MessagePort, parentPort, workerData } from 'node:worker_threads'
import { LogFile } from './log-file.ts'
import type { LogDestination, LogFailure, LogRequest } from './log-thread.ts'

type LineWriter = Pick<LogFile, 'write'>

const { pendingLength, failures } = workerData as { pendingLength: Int32Array; failures: MessagePort }
const writers: LineWriter[] = []

parentPort?.on('message', (request: LogRequest) => {
  if (request.kind === 'open') writers.push(open(writers.length, request.destination))
  else write(request.number, request.line)
})

function open(number: number, destination: LogDestination): LineWriter {
  if ('descriptor' in destination) return { write: (line) => writeFileSync(destination.descriptor, line) }
  return new LogFile(destination.path, destination.rotation, (error) => report({ number, error }))
}

function write(number: number, line: string): void {
  try {
    writers[number]?.write(line)
  } catch (error) {
    report({ number, error, line })
  }
  Atomics.sub(pendingLength, 0, line.length)
  Atomics.notify(pendingLength, 0)
}

function report(failure: LogFailure): void {
  failures.postMessage(failure)
}
