/** The log of a node, from afar: log_tail log_tail_stream log_location. */
import { setTimeout as sleep } from 'node:timers/promises'
import type { ControlReply } from '@warren/rpc'
import { type CommandContext, type ControlCommandTable, DONE, done, numberOption } from '../../adapter/command.ts'

export const LOG_COMMANDS: ControlCommandTable = {
  log_tail: { needs: 'anything', takesNoArguments: true, run: logTail },
  log_tail_stream: { needs: 'anything', takesNoArguments: true, run: streamLog },
  log_location: { needs: 'anything', takesNoArguments: true, run: logLocation },
}

const TAIL_LINES = 50
/** Nobody is kept longer than this, who may have gone long ago. */
const STREAM_SECONDS_MAX = 3600

async function logTail({ node, request }: CommandContext): Promise<ControlReply> {
  return done({ lines: [...node.settings.logTail(numberOption(request, 'number') ?? TAIL_LINES)] })
}

/** A row for each line from now on. */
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
