/** Connects the data channel of `backup` and `restore` to a file on this machine. */
import { createReadStream } from 'node:fs'
import { stat } from 'node:fs/promises'
import type { Readable } from 'node:stream'
import { setTimeout as sleep } from 'node:timers/promises'
import { setFlagsFromString } from 'node:v8'
import { errorMessage, ok } from '@warren/kernel'
import type { DataChannel, ExecuteOptions } from '@warren/rpc/client'
import { DEFAULT_MIB_PER_SECOND } from '../commands/queues/backup-specs.ts'
import { isFacts } from '../output/facts.ts'
import type { Output } from '../output/terminal-safe.ts'
import type { CtlRun } from '../run/ctl-run.ts'
import { refused } from '../run/node-request.ts'
import type { Invocation } from '../spec/command-spec.ts'
import { EXIT_BAD_DATA, EXIT_UNAVAILABLE, EXIT_USAGE } from '../spec/exit-code.ts'
import { BackupFileWriter, BadBackupFile, BLOCK_BYTES_MAX, decompressBlock, readBlocks } from './backup-file.ts'
import { type BackupOutput, openOutput } from './backup-output.ts'
import { RateLimit } from './rate-limit.ts'

type Execute = CtlRun['executeControl']
type Outcome = Awaited<ReturnType<Execute>>

const RERUN_ADVICE = 'Run the same command again to continue. It skips the restored messages.'

/** Undefined for any other command. */
export function withBackupFile(invocation: Invocation, run: CtlRun): Execute | undefined {
  const { spec, hasVhost } = invocation
  const [file = ''] = invocation.arguments
  if (spec.name !== 'backup' && spec.name !== 'restore') return undefined
  return ({ request: { vhost, ...request }, ...given }) => {
    // V8 counts buffers as heap growth, and would otherwise collect ctl's whole heap for every few MiB of messages.
    setFlagsFromString('--heap-growing-percent=400')
    const options = { ...given, request: hasVhost === true && vhost !== undefined ? { ...request, vhost } : request }
    return spec.name === 'backup' ? backUpTo(file, options, run) : restoreFrom(file, options, run)
  }
}

/** While a backup goes to standard output, all text goes to standard error. */
export function textOutput({ spec, arguments: [file] }: Invocation, output: Output): Output {
  return spec.name === 'backup' && file === '-' ? { ...output, write: output.writeError } : output
}

async function backUpTo(file: string, options: ExecuteOptions, run: CtlRun): Promise<Outcome> {
  const { 'mib-per-second': mibPerSecond = DEFAULT_MIB_PER_SECOND, ...forNode } = options.request.options
  const request = { ...options.request, options: forNode }
  const limit = new RateLimit(Number(mibPerSecond))
  let output: BackupOutput | undefined
  try {
    const opened = await openOutput(file)
    output = opened
    const writer = new BackupFileWriter((bytes) => opened.write(bytes))
    const outcome = await transfer({ ...options, request }, run, async (channel) => {
      for (let bytes = await channel.receive(); bytes !== undefined; bytes = await channel.receive()) {
        await writer.add(bytes)
        const pauseMs = limit.pauseMsAfter(bytes.length, performance.now())
        if (pauseMs > 0) await sleep(pauseMs)
      }
    })
    if (!outcome.ok) return explained(outcome, 'backup', 'No backup was written.')
    await writer.end()
    await opened.complete()
    return ok({ ...(isFacts(outcome.value) ? outcome.value : {}), bytes: writer.bytes })
  } catch (error) {
    const name = file === '-' ? 'standard output' : file
    return refused(EXIT_UNAVAILABLE, `Error:\nthe backup cannot be written to ${name}: ${errorMessage(error)}`)
  } finally {
    await output?.close()
  }
}

async function restoreFrom(file: string, options: ExecuteOptions, run: CtlRun): Promise<Outcome> {
  const name = file === '-' ? 'standard input' : file
  const open = (): Readable =>
    file === '-' ? process.stdin : createReadStream(file, { highWaterMark: BLOCK_BYTES_MAX })
  const isDryRun = options.request.options['dry-run'] === true
  let input: Readable | undefined
  let sentBlocks = 0
  try {
    if (file === '-' && process.stdin.isTTY) throw new Error('it is a terminal')
    // A file can be read twice, so its damage is found before anything changes.
    if (file !== '-' && (await stat(file)).isFile()) for await (const _ of readBlocks(open()));
    const outcome = await transfer(options, run, async (channel) => {
      input = open()
      // The node ends the command at the last record, so that block waits until the end of the file is verified.
      let previous: Buffer | undefined
      for await (const block of readBlocks(input)) {
        const plain = await decompressBlock(block)
        if (previous !== undefined && !(await channel.send(previous))) return
        if (previous !== undefined) sentBlocks += 1
        previous = plain
      }
      if (previous !== undefined) await channel.send(previous)
      channel.end()
    })
    return outcome.ok ? outcome : explained(outcome, 'restore', isDryRun ? '' : RERUN_ADVICE)
  } catch (error) {
    const problem = error instanceof BadBackupFile ? error.message : `cannot be read: ${errorMessage(error)}`
    const advice =
      sentBlocks === 0 || isDryRun
        ? ''
        : '\nThe part before it may have been restored. A restore from an intact copy continues there.'
    return refused(EXIT_BAD_DATA, `Error:\n${name} ${problem}${advice}`)
  } finally {
    input?.destroy()
  }
}

/** Runs `pump` once the node has accepted the command. If `pump` rejects, the command is cancelled and this rejects. */
async function transfer(
  options: ExecuteOptions,
  run: CtlRun,
  pump: (channel: DataChannel) => Promise<void>,
): Promise<Outcome> {
  const cancellation = new AbortController()
  let channel: DataChannel | undefined
  let pumping: Promise<void> | undefined
  const outcome = await run.executeControl({
    ...options,
    signal: cancellation.signal,
    onChannel(opened) {
      channel = opened
    },
    onRow(row) {
      if (row === null && channel !== undefined)
        pumping ??= pump(channel).catch((error: unknown) => cancellation.abort(error))
      options.onRow(row)
    },
  })
  if (outcome.ok) await pumping
  cancellation.signal.throwIfAborted()
  return outcome
}

function explained(outcome: Extract<Outcome, { ok: false }>, command: string, advice: string): Outcome {
  const { error } = outcome
  if (error.kind === 'connectionLost') {
    return refused(EXIT_UNAVAILABLE, `Error:\nthe ${command} failed: the connection to the node was lost. ${advice}`)
  }
  if (error.kind !== 'commandFailed' || error.exitCode !== EXIT_USAGE || !error.text.includes('not found'))
    return outcome
  return refused(EXIT_UNAVAILABLE, `Error:\nthe node runs a version without ${command}. Upgrade all nodes first.`)
}
