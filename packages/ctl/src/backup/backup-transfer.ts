/** Connects the data channel of `backup` and `restore` to a file on this machine. */

import { createReadStream } from 'node:fs'
import { stat } from 'node:fs/promises'
import type { Readable } from 'node:stream'
import { setTimeout as sleep } from 'node:timers/promises'
import { setFlagsFromString } from 'node:v8'
import { errorMessage, fail, ok, type Result, TIMER_MS_MAX } from '@warren/kernel'
import type { DataChannel, ExecuteOptions, Json } from '@warren/rpc/client'
import { DEFAULT_MIB_PER_SECOND } from '../commands/queues/backup-specs.ts'
import { type Facts, factList, isFacts } from '../output/facts.ts'
import type { Output } from '../output/terminal-safe.ts'
import type { CtlRun } from '../run/ctl-run.ts'
import { commandFailed } from '../run/node-request.ts'
import type { Invocation } from '../spec/command-spec.ts'
import { EXIT_BAD_DATA, EXIT_UNAVAILABLE } from '../spec/exit-code.ts'
import { BackupFileWriter, BadBackupFile, BLOCK_BYTES_MAX, decompressBlock, readBlocks } from './backup-file.ts'
import { type BackupOutput, openOutput } from './backup-output.ts'
import { RateLimit } from './rate-limit.ts'

type Execute = CtlRun['executeControl']
type Outcome = Awaited<ReturnType<Execute>>

const REPORT_MS = 60_000
const RERUN_ADVICE = 'Run the same command again to continue. It skips the restored messages.'

/** Undefined for any other command. */
export function withBackupFile(invocation: Invocation, run: CtlRun): Execute | undefined {
  const { spec, hasVhost } = invocation
  const [file = ''] = invocation.arguments
  if (spec.name !== 'backup' && spec.name !== 'restore') return undefined
  return ({ request: { vhost, ...request }, ...given }) => {
    // V8 counts buffers as heap growth, and would otherwise collect ctl's whole heap for every few MiB of messages.
    setFlagsFromString('--heap-growing-percent=400')
    const isSelected = hasVhost === true && vhost !== undefined
    if (spec.name === 'backup')
      return backUpTo(file, { ...given, request: isSelected ? { ...request, vhost } : request }, run)
    const options = isSelected ? { ...request.options, 'from-vhost': vhost } : request.options
    return restoreFrom(file, { ...given, request: { ...request, options } }, run)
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
  if (Number(mibPerSecond) > 0) run.lowerCpuPriority?.()
  let output: BackupOutput | undefined
  try {
    const opened = await openOutput(file)
    output = opened
    const writer = new BackupFileWriter((bytes) => opened.write(bytes))
    const outcome = await transfer({ ...options, request }, run, async (channel) => {
      for (let bytes = await channel.receive(); bytes !== undefined; bytes = await channel.receive()) {
        await writer.add(bytes)
        let pauseMs = limit.pauseMsAfter(bytes.length, performance.now())
        for (; pauseMs > 0; pauseMs -= TIMER_MS_MAX) await sleep(Math.min(pauseMs, TIMER_MS_MAX))
      }
    })
    if (!outcome.ok) return explained(outcome, 'backup', 'No backup was written.')
    await writer.end()
    await opened.complete()
    const summary = isFacts(outcome.value) ? outcome.value : {}
    const warnings = [...factList(summary, 'warnings'), ...(await reportWritten(summary, options, run))]
    return ok({ ...summary, bytes: writer.bytes, warnings })
  } catch (error) {
    const name = file === '-' ? 'standard output' : file
    return commandFailed(EXIT_UNAVAILABLE, `Error:\nthe backup cannot be written to ${name}: ${errorMessage(error)}`)
  } finally {
    await output?.close()
  }
}

/** The node records the time of a complete backup for monitoring. */
async function reportWritten(summary: Facts, options: ExecuteOptions, run: CtlRun): Promise<readonly Json[]> {
  const { scope } = summary
  if (typeof scope !== 'string' || factList(summary, 'skipped_queues').length > 0) return []
  const request = { command: 'backup_written', arguments: [scope], options: {} }
  const outcome = await run.executeControl({ ...options, request, timeoutMs: REPORT_MS, onRow: () => undefined })
  if (!outcome.ok) return ['the backup is complete, but the node has not recorded its time for monitoring']
  return isFacts(outcome.value) ? factList(outcome.value, 'warnings') : []
}

/** The result of `list_backup`. */
export async function listBackupFile(file: string): Promise<Result<Json, string>> {
  // Imported late, because no other command needs its schemas and codecs.
  const { listBackup } = await import('@warren/backup/contents')
  let input: Readable | undefined
  try {
    input = openInput(file)
    const blocks = readBlocks(input)
    const contents = await listBackup(async () => {
      const { done, value } = await blocks.next()
      return done === true ? undefined : decompressBlock(value)
    })
    if (!contents.ok) return contents
    for await (const _ of blocks); // Verifies the end of the file.
    const { createdMs, skipped, ...facts } = contents.value
    return ok({ ...facts, created: new Date(createdMs).toISOString(), skipped_queues: skipped })
  } catch (error) {
    return fail(inputProblem(file, error))
  } finally {
    input?.destroy()
  }
}

function openInput(file: string): Readable {
  if (file !== '-') return createReadStream(file, { highWaterMark: BLOCK_BYTES_MAX })
  if (process.stdin.isTTY) throw new Error('it is a terminal')
  return process.stdin
}

function inputProblem(file: string, error: unknown): string {
  const problem = error instanceof BadBackupFile ? error.message : `cannot be read: ${errorMessage(error)}`
  return `${file === '-' ? 'standard input' : file} ${problem}`
}

async function restoreFrom(file: string, options: ExecuteOptions, run: CtlRun): Promise<Outcome> {
  const isDryRun = options.request.options['dry-run'] === true
  let input: Readable | undefined
  let sentBlocks = 0
  try {
    // A file can be read twice, so its damage is found before anything changes.
    if (file !== '-' && (await stat(file)).isFile()) for await (const _ of readBlocks(openInput(file)));
    const outcome = await transfer(options, run, async (channel) => {
      input = openInput(file)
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
    const advice =
      sentBlocks === 0 || isDryRun
        ? ''
        : '\nThe part before it may have been restored. A restore from an intact copy continues there.'
    return commandFailed(EXIT_BAD_DATA, `Error:\n${inputProblem(file, error)}${advice}`)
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
    return commandFailed(
      EXIT_UNAVAILABLE,
      `Error:\nthe ${command} failed: the connection to the node was lost. ${advice}`,
    )
  }
  const reason = error.kind === 'commandFailed' ? error.reason : undefined
  if (reason === 'invalidOptions')
    return commandFailed(
      EXIT_UNAVAILABLE,
      `Error:\nthe node runs a version without these options of ${command}. Upgrade it first.`,
    )
  if (reason !== 'unknownCommand') return outcome
  return commandFailed(EXIT_UNAVAILABLE, `Error:\nthe node runs a version without ${command}. Upgrade all nodes first.`)
}
