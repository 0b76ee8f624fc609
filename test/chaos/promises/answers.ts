// An answer is signed by nginx, the app and the database of the stack that was asked, as far as the order has
// come.
import { type History, orderText } from '../history.ts';

const CHAIN = ['web', 'app', 'db'];

export const rightAnswers = ({ orders }: History): string[] =>
  orders
    .filter(({ signers, stack }) => signers.some((name, at) => name !== `${stack}_${CHAIN[at]}`))
    .slice(0, 3)
    .map((order) => `${orderText(order)}, was answered by ${order.signers.join(', ')}`);
