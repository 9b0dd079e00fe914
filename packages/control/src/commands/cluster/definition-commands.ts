/** Definitions: export_definitions import_definitions. ctl reads and writes the files. */
import { setImmediate as nextTurn } from 'node:timers/promises'
import { definitionDocument, importDefinitions, parseDefinitions } from '@warren/operations'
import type { ControlReply } from '@warren/rpc'
import { type AppContext, type ControlCommandTable, DONE, exactArguments } from '../../adapter/command.ts'
import { refused } from '../../adapter/failures.ts'

export const DEFINITION_COMMANDS: ControlCommandTable = {
  export_definitions: { needs: 'running', run: exportDefinitions },
  import_definitions: { needs: 'running', run: importPart },
}

const EXIT_BAD_DATA = 65
/** Characters in one row. */
const PART_LENGTH = 65_536

/** Rows are the parts of one JSON text. */
async function exportDefinitions({ app, node, emitRow }: AppContext): Promise<ControlReply> {
  await app.barrier()
  let part = ''
  for (const piece of definitionDocument(app.metadata, node.snapshot())) {
    part += piece
    if (part.length < PART_LENGTH) continue
    emitRow({ part })
    part = ''
    await nextTurn()
  }
  emitRow({ part })
  return DONE
}

/** Takes a whole file, or one part of a large one. */
async function importPart(context: AppContext): Promise<ControlReply> {
  const [text = ''] = exactArguments(context.request, 1)
  const document = parseDefinitions(text)
  if (!document.ok) return refused(`Failed to deserialise input (format: JSON): ${document.error}`, EXIT_BAD_DATA)
  const outcome = await importDefinitions(context, document.value)
  if (!outcome.ok) {
    const { text: reason, cause } = outcome.error
    return cause?.kind === 'unavailable' ? refused(reason) : refused(reason, EXIT_BAD_DATA)
  }
  for (const warning of outcome.value.warnings) context.emitRow({ warning })
  return DONE
}
