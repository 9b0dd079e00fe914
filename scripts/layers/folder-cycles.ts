/**
 * Finds import cycles between files, and between the folders of a package. For folders, an import counts in the deepest folder that contains both
 * files. There, each subfolder counts as one unit with everything below it, and the folder's own files are another.
 */

/** An import between two files of one package. Paths are relative and use `/`. */
export interface FileImport {
  readonly from: string
  readonly to: string
}

/** All imports from one folder into another. */
export interface FolderEdge {
  readonly from: string
  readonly to: string
  readonly imports: readonly FileImport[]
}

/** The edges that lie on a cycle. Those with the fewest imports, usually the easiest to remove, come first. */
export function cyclicEdges(imports: readonly FileImport[]): FolderEdge[] {
  const edges = new Map<string, FolderEdge>()
  for (const fileImport of imports) {
    const [from, to] = unitsOf(fileImport)
    if (from === to) continue
    const key = `${from} ${to}`
    edges.set(key, { from, to, imports: [...(edges.get(key)?.imports ?? []), fileImport] })
  }
  const all = [...edges.values()]
  return all
    .filter((edge) => reachableFrom(edge.to, all).has(edge.from))
    .sort((a, b) => a.imports.length - b.imports.length)
}

/** At least one cycle of each group of files that import each other, each in the order of its imports. */
export function fileCycles(imports: readonly FileImport[]): string[][] {
  const importsOf = Map.groupBy(imports, ({ from }) => from)
  const cycles: string[][] = []
  const visited = new Set<string>()
  const visit = (file: string, path: readonly string[]): void => {
    if (path.includes(file)) cycles.push(path.slice(path.indexOf(file)))
    if (visited.has(file)) return
    visited.add(file)
    for (const to of new Set(importsOf.get(file)?.map(({ to }) => to))) visit(to, [...path, file])
  }
  for (const file of importsOf.keys()) visit(file, [])
  return cycles
}

/** The imports that go from a subfolder of `parent` to one that is later in `order`, or that `order` does not list. */
export function importsAgainst(order: readonly string[], parent: string, imports: readonly FileImport[]): FileImport[] {
  const rankOf = (file: string): number => order.indexOf(file.slice(parent.length).split('/')[0] ?? '')
  return imports.filter(({ from, to }) => {
    if (!from.startsWith(parent) || !to.startsWith(parent)) return false
    return rankOf(to) < 0 || rankOf(to) > rankOf(from)
  })
}

/** `a/b/` names a subfolder with everything below it, and `a/*` the files directly in `a`. */
function unitsOf({ from, to }: FileImport): [string, string] {
  const fromFolders = from.split('/').slice(0, -1)
  const toFolders = to.split('/').slice(0, -1)
  let depth = 0
  while (depth < fromFolders.length && fromFolders[depth] === toFolders[depth]) depth += 1
  const unit = (folders: readonly string[]): string =>
    folders.length > depth ? `${folders.slice(0, depth + 1).join('/')}/` : [...folders, '*'].join('/')
  return [unit(fromFolders), unit(toFolders)]
}

function reachableFrom(start: string, edges: readonly FolderEdge[]): ReadonlySet<string> {
  const reached = new Set([start])
  // Iterating over a Set also visits the members that are added meanwhile.
  for (const unit of reached) for (const edge of edges) if (edge.from === unit) reached.add(edge.to)
  return reached
}
