export { areCollected, findRetained } from './retained-objects.ts'
