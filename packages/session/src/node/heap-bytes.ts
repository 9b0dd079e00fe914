/** Estimates the heap memory of a decoded value, such as a field table, which can be many times its encoded size. */
export function heapBytesOf(value: unknown): number {
  if (typeof value === 'string') return 24 + 2 * value.length
  if (typeof value !== 'object' || value === null) return 8
  if (ArrayBuffer.isView(value)) return 200 + value.byteLength
  return Object.values(value).reduce((sum: number, member) => sum + 8 + heapBytesOf(member), 32)
}
