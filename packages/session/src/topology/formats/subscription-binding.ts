import { splitPrefix, topicBindingKey } from '../activemq-names.ts'

/** Whether a subscription with this binding key is one to `topic`. Version 0.3.0 bound a topic as it was written. */
export function isBoundToTopic(bindingKey: string, topic: string): boolean {
  return topicBindingKey(splitPrefix(bindingKey)?.name ?? bindingKey) === topicBindingKey(topic)
}
