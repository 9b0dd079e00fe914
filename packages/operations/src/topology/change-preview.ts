/** The released response of a change with `dry_run`: the queue before and after, and its effects as short texts. */

import { tableToPlain } from '@warren/codec'
import { ok } from '@warren/kernel'
import type { ChangeQueue, Json, QueueRecord } from '@warren/model'
import { effectsOfTrial } from '../effects/command-effects.ts'
import { previewTexts } from '../effects/preview-texts.ts'
import { tryCommands } from '../effects/trial.ts'
import type { ActionContext, Outcome } from '../registry/action.ts'

export type ChangePreview = { readonly before: Json; readonly after: Json; readonly effects: readonly string[] }

export async function previewChange(
  context: ActionContext,
  before: QueueRecord,
  command: ChangeQueue,
): Promise<Outcome<ChangePreview>> {
  const { metadata } = context.app
  const trial = await tryCommands(metadata, [command])
  if (!trial.ok) return trial
  const after = trial.value.metadata.queueByUid(before.uid) ?? before
  const { effects } = previewTexts(metadata, await effectsOfTrial(context, trial.value))({ before, after })
  return ok({ before: factsOf(before), after: factsOf(after), effects })
}

function factsOf({ name, former, settings, arguments: declared, policy, operatorPolicy }: QueueRecord): Json {
  return {
    name,
    former_names: former?.names ?? [],
    type: settings.type,
    arguments: tableToPlain(declared) as Json, // Plain values are JSON.
    policy: policy ?? null,
    operator_policy: operatorPolicy ?? null,
  }
}
