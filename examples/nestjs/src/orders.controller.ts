import { Controller } from "@nestjs/common";
import { MessagePattern, Payload } from "@nestjs/microservices";

export interface Order {
  readonly items: readonly { readonly cents: number; readonly count: number }[];
}

@Controller()
export class OrdersController {
  /** Answers each record of the topic `orders.total` in the topic `orders.total.reply`. */
  @MessagePattern("orders.total")
  total(@Payload() order: Order): { cents: number } {
    return { cents: order.items.reduce((sum, { cents, count }) => sum + cents * count, 0) };
  }
}
