/** Feature flags as RabbitMQ's command line shows them. */
import type { Metadata } from '@warren/model'
import { type Columns, type FeatureFlagFacts, featureFlagFacts, type Row, toRow } from '@warren/operations'
import type { AppContext } from '../adapter/command.ts'
import { chosenColumns } from './columns.ts'
import type { Listed } from './list-commands.ts'

const COLUMNS: Columns<FeatureFlagFacts> = {
  name: (flag) => flag.name,
  state: (flag) => flag.state,
  stability: (flag) => flag.stability,
  provided_by: () => 'warren',
  desc: (flag) => flag.description,
  doc_url: () => '',
}
const PRESET = ['name', 'state']

export function listFeatureFlags({ app, request }: AppContext): Listed {
  const columns = chosenColumns(request.columns, Object.keys(COLUMNS), PRESET)
  return { rows: featureFlagRows(app.metadata, columns), warnings: [] }
}

/** Sorted by name. The default is all columns. */
export function featureFlagRows(metadata: Metadata, columns: readonly string[] = Object.keys(COLUMNS)): readonly Row[] {
  return featureFlagFacts(metadata).map((flag) => toRow(flag, COLUMNS, columns))
}
