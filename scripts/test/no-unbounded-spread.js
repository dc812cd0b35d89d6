/**
 * A call in src/ may spread only a tuple of fixed length, because about 120,000 arguments overflow the stack.
 * This rule needs types, which a plugin of the linter does not get, so types.js runs it.
 */
import { SyntaxKind } from 'typescript-native/ast'
import { ElementFlags } from 'typescript-native/sync'

export const unboundedSpreadMessage =
  'A long list overflows the stack here. Pass the list itself, or use maxOf, minOf or pushAll of base/lists.ts.'

const calls = [SyntaxKind.CallExpression, SyntaxKind.NewExpression]

function hasFixedLength(type) {
  if (type.isUnionType()) return type.getTypes().every(hasFixedLength)
  return (
    type.isTupleType() &&
    type.getTarget().elementFlags.every((flags) => (flags & ElementFlags.Variable) === 0)
  )
}

/** Returns the spread arguments of the file that break the rule. */
export function unboundedSpreadsIn(sourceFile, checker) {
  const spreads = []
  function visit(node) {
    if (node.kind === SyntaxKind.SpreadElement && calls.includes(node.parent.kind)) {
      spreads.push(node)
    }
    node.forEachChild(visit)
  }
  visit(sourceFile)
  return spreads.filter(({ expression }) => !hasFixedLength(checker.getTypeAtLocation(expression)))
}
