/** The commands that read a node's log. */
import { setTimeout as sleep } from 'node:timers/promises'
import type { ControlReply } from '@warren/rpc'
import { type CommandContext, type ControlCommandTable, DONE, done, numberOption } from '../../adapter/command.ts'

export const LOG_COMMANDS: ControlCommandTable = {
  log_tail: { needs: 'anything', arguments: 0, run: logTail },
  log_tail_stream: { needs: 'anything', arguments: 0, run: streamLog },
  log_location: { needs: 'anything', arguments: 0, run: logLocation },
}

const TAIL_LINES = 50
/** A stream needs a limit, because the command cannot detect that its client has disconnected. */
const STREAM_SECONDS_MAX = 3600

async function logTail({ node, request }: CommandContext): Promise<ControlReply> {
  return done({ lines: [...node.settings.logTail(numberOption(request, 'number') ?? TAIL_LINES)] })
}

/** Emits a row for each new log line. */
async function streamLog({ node, request, emitRow }: CommandContext): Promise<ControlReply> {
  const seconds = Math.min(numberOption(request, 'duration') ?? STREAM_SECONDS_MAX, STREAM_SECONDS_MAX)
  const end = node.settings.onLogLine((line) => emitRow({ line }))
  await sleep(seconds * 1000)
  end()
  return DONE
}

async function logLocation({ node }: CommandContext): Promise<ControlReply> {
  return done({ lines: [...node.snapshot().logFiles] })
}
