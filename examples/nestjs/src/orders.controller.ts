import { Controller } from "@nestjs/common";
import { MessagePattern, Payload } from "@nestjs/microservices";

export interface Order {
  readonly items: readonly { readonly cents: number; readonly count: number }[];
}

@Controller()
export class OrdersController {
  /** Answers each record of the topic `order-total` in the topic `order-total.reply`. */
  @MessagePattern("order-total")
  total(@Payload() order: Order): { cents: number } {
    return { cents: order.items.reduce((sum, { cents, count }) => sum + cents * count, 0) };
  }
}
