import { Catch, Controller, Inject, UseFilters, type RpcExceptionFilter } from "@nestjs/common";
import { EventPattern, Payload } from "@nestjs/microservices";
import { throwError, type Observable } from "rxjs";
import { PaymentGateway } from "./payment-gateway.ts";

export class InvalidOrder extends Error {}

/**
 * Passes an error on as it is. NestJS would replace it with "Internal server error", so all failures would have the same cause. Use
 * it only for events, because the error of a request goes to its sender.
 */
@Catch()
class KeepError implements RpcExceptionFilter {
  catch(error: unknown): Observable<never> {
    return throwError(() => error);
  }
}

@Controller()
@UseFilters(KeepError)
export class BillingController {
  constructor(@Inject(PaymentGateway) private readonly gateway: PaymentGateway) {}

  /** Charges each order of the topic `order-placed`. If it throws, the consumer retries the order or writes a dead letter. */
  @EventPattern("order-placed")
  async charge(@Payload() order: { id: string; cents: number }): Promise<void> {
    if (!Number.isInteger(order.cents)) throw new InvalidOrder("the order has no amount");
    await this.gateway.charge(order.id, order.cents);
  }
}
